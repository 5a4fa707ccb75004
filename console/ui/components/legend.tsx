// The legend of the current view, above the playback bar.
import type { AppState } from '../state/app-state.tsx';
import { inPixels } from './shapes.tsx';

/** The class of each symbol, and its meaning. */
type Items = readonly (readonly [string, string])[];

const timelineItems: Items = [
  ['write', 'write'],
  ['fresh', 'latest'],
  ['deletion', 'deletion'],
  ['entry', 'log entry'],
  ['no-revision', 'no key changed'],
];

const controllerItems: Items = [
  ['write', 'write'],
  ['fresh', 'current'],
  ['deletion', 'deletion'],
  ['watch', 'watch event'],
  ['late', 'arrives late'],
  ['conflict', 'rejected'],
];

const flowItems: Items = [
  ['entry sent', 'entry received'],
  ['entry disk', 'on disk'],
  ['entry committed', 'committed'],
  ['entry', 'earlier entry'],
];

const raftItems: Items = [
  ['entry sent', 'received'],
  ['entry disk', 'on disk'],
  ['entry committed', 'committed'],
  ['entry conflicting', 'conflict'],
  ['term', 'term 2'],
];

const itemsByView = {
  timeline: timelineItems,
  raft: raftItems,
  controllers: controllerItems,
  requests: [],
};

export function Legend({ app }: { readonly app: AppState }) {
  const { pad, barY, isNarrow, memberYs, minFontSize } = app.layout.value;
  if (isNarrow) return null;
  const items = app.isFlowView.value ? flowItems : itemsByView[app.view.value];
  const fontSize = Math.max(14, minFontSize);
  return (
    <ul id="legend" aria-label="Legend" style={inPixels({ left: pad, top: barY - 30, fontSize })}>
      {items
        .filter(([symbol]) => memberYs.length > 0 || !symbol.startsWith('entry'))
        .map(([symbol, meaning]) => (
          <li key={meaning}>
            <i class={symbol} />
            {meaning}
          </li>
        ))}
    </ul>
  );
}
