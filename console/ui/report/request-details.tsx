// The details of one request: its result, and its changes as YAML diffs.
import type { ComponentChildren } from 'preact';
import type { LogRow, ObjectChange } from '../../report/report-types.ts';
import { shortKey } from '../captions/format.ts';
import { headingOf } from './log-view.ts';

/** Opens a key's history, which only the console has. */
export type ShowKey = ((change: ObjectChange) => void) | undefined;

const faultEffects: Readonly<Record<NonNullable<LogRow['fault']>['type'], string>> = {
  error: 'The request was rejected without being executed.',
  delay: 'The request was delayed.',
  hold: 'The request was held.',
  crash: 'The server executed the request, and the controller was killed before the response.',
  conflict: 'Another client changed the object while the request was on its way.',
  'lost-response': 'The server executed the request, but the client did not get the result.',
  'watch-lag': 'The events of this watch arrived late.',
  'watch-stall': 'The watch delivered no events for a while.',
  'watch-close': 'The server closed the watch.',
  'watch-expiry': 'The watch expired, so the client had to list again.',
  'stale-read': 'The response showed an earlier state.',
};

interface RequestDetailsProps {
  readonly row: LogRow;
  readonly onShowKey: ShowKey;
  /** The buttons that navigate from the request. */
  readonly children: ComponentChildren;
}

export function RequestDetails({ row, onShowKey, children }: RequestDetailsProps) {
  const { path, user, userAgent, message, fault, command, changes } = row;
  return (
    <aside aria-label="Request details">
      <h2>{headingOf(row)}</h2>
      <p class="next">{children}</p>
      {fault && (
        <p>
          <mark>{`injected ${fault.type}`}</mark>
          {faultEffects[fault.type]}
        </p>
      )}
      {message !== undefined && <p class="error">{message}</p>}
      <p class="dim">
        <code>{[path, ...(command ?? [])].join(' ')}</code>
        {` By ${user || 'an unknown user'} (${userAgent || 'no user agent'}).`}
        {row.hasPrecondition === true && ' It had a resourceVersion or a precondition.'}
        {row.changed !== true && row.revision !== undefined && ` It got revision ${row.revision}.`}
      </p>
      {row.changed === false && <p>The request changed nothing.</p>}
      {changes?.map((change) => (
        <section key={change.key}>
          <h2>{`${shortKey(change.key)} ${change.type} at revision ${change.revision}`}</h2>
          {change.diff !== '' && <Diff text={change.diff} />}
          {onShowKey && (
            <p class="next">
              <button
                type="button"
                onClick={() => {
                  onShowKey(change);
                }}
              >
                Show the key and its history
              </button>
            </p>
          )}
        </section>
      ))}
    </aside>
  );
}

const classBySign: Readonly<Record<string, string>> = { '+': 'added', '-': 'removed', '@': 'dim' };

const Diff = ({ text }: { readonly text: string }) => (
  <div class="diff">
    {text.split('\n').map((line, index) => (
      <div key={index} class={classBySign[line.charAt(0)]}>
        <span>{line.charAt(0).replace('@', ' ')}</span>
        <span>{line.slice(1)}</span>
      </div>
    ))}
  </div>
);
