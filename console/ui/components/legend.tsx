// The line above the playback bar: the legend of the current view, the switches for what it
// shows, and the help button.
import type { Signal } from '@preact/signals';
import type { AppState } from '../state/app-state.js';

/** The class of each symbol, and its meaning. */
type Items = readonly (readonly [string, string])[];

const timelineItems: Items = [
  ['write', 'write'],
  ['fresh', 'latest'],
  ['deletion', 'deletion'],
  ['entry', 'log entry'],
  ['no-revision', 'entry that changes no key'],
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

export function Legend({ app }: { readonly app: AppState }) {
  const { pad, barY, isNarrow } = app.layout.value;
  if (isNarrow || app.view.value === 'requests') return null;
  const items = app.view.value === 'timeline' ? timelineItems : controllerItems;
  return (
    <div id="legend" style={{ left: `${pad}px`, right: `${pad}px`, top: `${barY - 30}px` }}>
      <ul aria-label="Legend">
        {(app.isFlowView.value ? flowItems : items).map(([symbol, meaning]) => (
          <li key={meaning}>
            <i class={symbol} />
            {meaning}
          </li>
        ))}
      </ul>
      <Checkbox label="Leases and Events" checked={app.showsBackground} />
      {app.hello.value?.mayControl === true && (
        <Checkbox label="Show all controls" checked={app.controls.showsAll} />
      )}
      <button
        type="button"
        onClick={() => {
          app.select({ type: 'help' });
        }}
      >
        Help
      </button>
    </div>
  );
}

export const Checkbox = ({
  label,
  checked,
}: {
  readonly label: string;
  readonly checked: Signal<boolean>;
}) => (
  <label>
    <input
      type="checkbox"
      checked={checked.value}
      onChange={({ currentTarget }) => {
        checked.value = currentTarget.checked;
        currentTarget.blur();
      }}
    />
    {label}
  </label>
);
