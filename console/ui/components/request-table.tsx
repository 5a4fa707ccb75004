// The request table: the request log with its filters, and the change that a selected request made.
import { signal } from '@preact/signals';
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.js';
import { statusFilters, type RequestChange, type RequestPage } from '../../request-table-types.js';
import { shortUserName } from '../captions/client-kinds.js';
import { added, dim, errorLine, type PanelLine } from '../captions/detail-panel.js';
import { formatDuration, pluralize, shortKey } from '../captions/format.js';
import type { AppState } from '../state/app-state.js';
import { useFetched } from '../state/use-fetched.js';
import { Lines } from './details-sheet.js';

const refreshMs = 1000;

const filters = signal({ user: '', resource: '', status: '' });
/** The upper bound of each page that leads to the displayed one. It is empty for the newest page. */
const pageBounds = signal<readonly number[]>([]);
const selected = signal<RequestRecord | undefined>(undefined);

export function RequestTable({ app }: { readonly app: AppState }) {
  const { pad, barY } = app.layout.value;
  const query = new URLSearchParams({
    ...filters.value,
    showsBackground: String(app.showsBackground.value),
    beforeId: String(pageBounds.value.at(-1) ?? 0),
  });
  const { value: page, error } = useFetched<RequestPage>(`requests?${query.toString()}`, refreshMs);
  const rows = page?.rows ?? [];
  const request = rows.find(({ id }) => id === selected.value?.id) ?? selected.value;
  return (
    <section
      id="requests"
      aria-label="Requests"
      style={{ left: `${pad}px`, right: `${pad}px`, height: `${barY - 58}px` }}
    >
      <header>
        <h1>Requests</h1>
        <Filter label="User" name="user" values={page?.users} />
        <Filter label="Resource" name="resource" values={page?.resources} />
        <Filter label="Status" name="status" values={page?.codes} named={statusFilters} />
        {page && <Pager page={page} />}
      </header>
      <div class="columns">
        <div class="rows" key={query.toString()}>
          <table>
            <thead>
              <tr>
                {['Time', 'User', 'Verb', 'Resource', 'Name', 'Status', 'Result'].map((title) => (
                  <th key={title}>{title}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map((row) => (
                <Row key={row.id} row={row} />
              ))}
            </tbody>
          </table>
          {rows.length === 0 && (
            <p>
              {error ??
                'No request matches. Calls of in-process clients and built-in controllers are not logged: see Controllers for their writes.'}
            </p>
          )}
        </div>
        {request && <Details key={request.id} app={app} request={request} />}
      </div>
    </section>
  );
}

interface FilterProps {
  readonly label: string;
  readonly name: keyof typeof filters.value;
  readonly values: readonly string[] | undefined;
  /** Further values, each with its label. */
  readonly named?: Readonly<Record<string, string>>;
}

function Filter({ label, name, values = [], named = {} }: FilterProps) {
  const current = filters.value[name];
  // The selected value stays a choice even if the log no longer has it.
  const labels = new Map([['', 'All'], ...Object.entries(named)]);
  for (const value of [...values, current]) labels.set(value, labels.get(value) ?? value);
  return (
    <label>
      {label}
      <select
        aria-label={label}
        value={current}
        onChange={({ currentTarget }) => {
          filters.value = { ...filters.value, [name]: currentTarget.value };
          pageBounds.value = [];
        }}
      >
        {[...labels].map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

function Pager({ page: { rows, newer, matching, total } }: { readonly page: RequestPage }) {
  const bounds = pageBounds.value;
  const range =
    rows.length === 0
      ? '0'
      : [newer + 1, newer + rows.length].map((n) => n.toLocaleString('en')).join('–');
  return (
    <nav>
      <span
        title={`The log has ${pluralize(total, 'request')}.`}
      >{`${range} of ${matching.toLocaleString('en')}`}</span>
      <button
        type="button"
        disabled={bounds.length === 0}
        onClick={() => (pageBounds.value = bounds.slice(0, -1))}
      >
        Newer
      </button>
      <button
        type="button"
        disabled={newer + rows.length >= matching}
        onClick={() => (pageBounds.value = [...bounds, rows.at(-1)?.id ?? 0])}
      >
        Older
      </button>
    </nav>
  );
}

const formatTime = (time: string): string =>
  new Date(time).toLocaleTimeString('en-GB', {
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
    fractionalSecondDigits: 3,
  });

const formatStatus = ({ code, open }: RequestRecord): string =>
  String(code ?? (open ? 'open' : 'closed'));

function Row({ row }: { readonly row: RequestRecord }) {
  const {
    id,
    time,
    user,
    verb,
    resource,
    subresource,
    namespace,
    name,
    path,
    code = 0,
    fault,
  } = row;
  const target = resource === '' ? path : `${namespace && `${namespace}/`}${name}`;
  const result =
    row.changed === true
      ? `revision ${row.revision ?? ''}`
      : row.changed === false
        ? 'no change'
        : '';
  return (
    <tr aria-selected={id === selected.value?.id} onClick={() => (selected.value = row)}>
      <td>
        <button type="button">{formatTime(time)}</button>
      </td>
      <td title={user}>{shortUserName(user)}</td>
      <td>{verb}</td>
      <td>{[resource, subresource].filter(Boolean).join('/')}</td>
      <td title={target}>{target}</td>
      <td class={code >= 400 ? 'error' : ''}>{formatStatus(row)}</td>
      <td>
        {fault && <mark>{`injected ${fault.type}`}</mark>}
        <span class={row.changed === true ? 'change' : ''}>
          {result || (fault ? '' : row.reason)}
        </span>
      </td>
    </tr>
  );
}

function Details({ app, request }: { readonly app: AppState; readonly request: RequestRecord }) {
  const { verb, path, user, userAgent, durationMs, reason = '', message, fault, changed } = request;
  return (
    <aside aria-label="Request details">
      <button type="button" class="close" onClick={() => (selected.value = undefined)}>
        Close
      </button>
      <h2>{`${formatStatus(request)} ${reason} after ${formatDuration(durationMs)}`}</h2>
      <p>
        <code>{`${verb} ${path}`}</code>
      </p>
      <p>{`By ${user || 'an unknown user'}, with ${userAgent || 'no user agent'}.`}</p>
      {fault && (
        <p>
          <mark>{`injected ${fault.type}`}</mark>
          {`by rule ${fault.id}`}
        </p>
      )}
      {message !== undefined && <p class="error">{message}</p>}
      {changed === true ? (
        <Changes app={app} id={request.id} />
      ) : (
        !request.open && <p>The request changed nothing.</p>
      )}
    </aside>
  );
}

function Changes({ app, id }: { readonly app: AppState; readonly id: number }) {
  const { value: changes = [], error } = useFetched<readonly RequestChange[]>(
    `request-changes?id=${id}`,
  );
  return (
    <>
      {error !== undefined && <p class="error">{error}</p>}
      {changes.map(({ key, type, revision, fields }) => (
        <section key={key}>
          <h2>{`${shortKey(key)} ${type} at revision ${revision}`}</h2>
          <Lines lines={fields.flatMap(formatField)} />
          <p class="next">
            <button
              type="button"
              onClick={() => {
                app.goLive();
                // The request log can be ahead of the events that the timeline has received.
                app.select({ type: 'key', key, minRevision: revision });
              }}
            >
              Show the key and its history
            </button>
          </p>
        </section>
      ))}
    </>
  );
}

const formatField = ({
  path,
  old,
  new: newValue,
}: RequestChange['fields'][number]): PanelLine[] => [
  dim(`${path}:`),
  ...(old === undefined ? [] : [errorLine(`- ${old}`)]),
  ...(newValue === undefined ? [] : [added(`+ ${newValue}`)]),
];
