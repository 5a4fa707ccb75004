// A panel over the timeline for long content: a YAML value, a key's history or a request's timings.
import type { AppState } from '../state/app-state.js';
import type { PanelLine } from '../captions/detail-panel.js';
import { getKeyDetails, reveal } from '../state/use-key-details.js';
import type { SheetContent } from '../captions/selection.js';

export const Lines = ({ lines }: { readonly lines: readonly PanelLine[] }) => (
  <div>
    {lines.map(({ text, tone }, n) => (
      <span key={n} class={`line ${tone}`}>
        {text}
      </span>
    ))}
  </div>
);

export function DetailsSheet({
  app,
  sheet,
}: {
  readonly app: AppState;
  readonly sheet: SheetContent;
}) {
  const selection = app.selection.value;
  const isHidden = selection?.type === 'key' && getKeyDetails(selection.key)?.isHidden === true;
  const { text, isBig } = sheet;
  const { codeSize, terminalSize } = app.layout.value;
  const size = isBig === true ? terminalSize : codeSize;
  return (
    <div class="sheet" style={{ fontSize: `${size}px` }} tabIndex={0}>
      {text !== undefined && (
        <pre>
          {text}
          {isHidden && (
            <button
              type="button"
              onClick={() => {
                reveal(app, selection.key);
              }}
            >
              Show the value
            </button>
          )}
        </pre>
      )}
      {sheet.historyEntries && (
        <section>
          <h2>History</h2>
          {sheet.historyEntries.map(({ revision, label, lines }) => (
            <div key={revision} class="past-change">
              <button
                type="button"
                onClick={() => {
                  if (selection?.type === 'key')
                    app.select({ type: 'change', key: selection.key, revision });
                }}
              >
                {revision}
              </button>{' '}
              {label}
              <Lines lines={lines} />
            </div>
          ))}
        </section>
      )}
      {sheet.lists.map(({ title, lines }) => (
        <section key={title}>
          <h2>{title}</h2>
          <Lines lines={lines} />
        </section>
      ))}
    </div>
  );
}
