// The line above the playback bar: the legend of the current view, the switch that shows all
// controls, and the help button.
import type { AppState } from '../state/app-state.js';

/** The class of each symbol, and its meaning. */
type Items = readonly (readonly [string, string])[];

const timelineItems: Items = [
  ['write', 'write'],
  ['deletion', 'deletion'],
  ['entry', 'log entry'],
  ['no-revision', 'entry that changes no key'],
];

const flowItems: Items = [
  ['entry sent', 'entry received'],
  ['entry disk', 'on disk'],
  ['entry committed', 'committed'],
  ['entry', 'earlier entry'],
];

export function Legend({ app }: { readonly app: AppState }) {
  const { pad, bar, isNarrow } = app.layout.value;
  if (isNarrow) return null;
  const { showsAll } = app.controls;
  return (
    <div id="legend" style={{ left: `${pad}px`, right: `${pad}px`, top: `${bar - 30}px` }}>
      <ul aria-label="Legend">
        {(app.isFlowView.value ? flowItems : timelineItems).map(([symbol, meaning]) => (
          <li key={meaning}>
            <i class={symbol} />
            {meaning}
          </li>
        ))}
      </ul>
      {app.hello.value?.mayControl === true && (
        <label>
          <input
            type="checkbox"
            checked={showsAll.value}
            onChange={({ currentTarget }) => {
              showsAll.value = currentTarget.checked;
              currentTarget.blur();
            }}
          />
          Show all controls
        </label>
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
