// A panel over the timeline for long content: a YAML value, a key's history or a request's timings.
import type { FieldSource, SourcedLine } from '../../events.ts';
import type { AppState } from '../state/app-state.tsx';
import type { PanelLine } from '../captions/detail-panel.ts';
import { fetchSelection, getDetails } from '../state/use-key-details.tsx';
import type { SheetContent } from '../captions/selection.ts';

export const Lines = ({ lines }: { readonly lines: readonly PanelLine[] }) => (
  <div>
    {lines.map(({ text, tone }, n) => (
      <span key={n} class={`line ${tone}`}>
        {text}
      </span>
    ))}
  </div>
);

const sourceNames: Readonly<Record<FieldSource, string>> = {
  client: 'sent by the client',
  default: 'default',
  admission: 'added by admission',
  server: 'set by the API server',
};

const SourcedYaml = ({ lines }: { readonly lines: readonly SourcedLine[] }) => (
  <div class="sourced">
    <p>
      {Object.entries(sourceNames).map(([source, name]) => (
        <span key={source} class={`source-${source}`}>
          {name}
        </span>
      ))}
    </p>
    <pre>
      {lines.map(({ text, source }, n) => (
        <div key={n} class={`source-${source}`} title={sourceNames[source]}>
          {text}
        </div>
      ))}
    </pre>
  </div>
);

export function DetailsSheet({ app, sheet }: { app: AppState; sheet: SheetContent }) {
  const selection = app.selection.value;
  const key = selection?.type === 'key' ? selection.key : '';
  const { text, isBig, sourcedLines = [] } = sheet;
  const { codeSize, terminalSize } = app.layout.value;
  const size = isBig === true ? terminalSize : codeSize;
  return (
    <div class="sheet" style={{ fontSize: `${size}px` }} tabIndex={0}>
      {sourcedLines.length > 0 && <SourcedYaml lines={sourcedLines} />}
      {sourcedLines.length === 0 && text !== undefined && (
        <pre>
          {text}
          {getDetails(app)?.key?.isHidden && (
            <button type="button" onClick={() => void fetchSelection(app, true)}>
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
              <button type="button" onClick={app.keyOpener(key, revision)}>
                {revision}
              </button>{' '}
              {label}
              <Lines lines={lines} />
            </div>
          ))}
        </section>
      )}
      {sheet.lists?.map(({ title, lines }) => (
        <section key={title}>
          <h2>{title}</h2>
          <Lines lines={lines} />
        </section>
      ))}
    </div>
  );
}
