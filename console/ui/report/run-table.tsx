// The requests of one run, with filters, and the details of the selected request.
import { Fragment } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { LogRow, RunLog } from '../../report/report-types.ts';
import { formatDuration, pluralize } from '../captions/format.ts';
import {
  clientOf,
  filterRows,
  describeTarget,
  formatStatus,
  groupRepeats,
  isBackground,
  isRequest,
  noFilter,
  requestsOnlyIn,
  statusFilters,
  type RowFilter,
  type RowGroup,
} from './log-view.ts';
import { RequestDetails, type ShowKey } from './request-details.tsx';
import { shortUserName } from '../captions/requests.ts';

interface RunTableProps {
  readonly run: RunLog;
  readonly focusId: number | undefined;
  /** The run that is shown beside this one. */
  readonly other: RunLog | undefined;
  readonly hasTitle: boolean;
  readonly initialSearch: string;
  readonly failedAt: string | undefined;
  readonly onShowKey: ShowKey;
}

/** The number of rows that are drawn on each side of the selected one, and that a click adds. */
const rowsPerStep = 100;
const columns = ['Time', 'User', 'Client', 'Request', 'Name', 'Duration', 'Status', 'Result'];

export function RunTable(props: RunTableProps) {
  const { run, other, focusId, hasTitle, initialSearch, failedAt, onShowKey } = props;
  const [filter, setFilter] = useState<RowFilter>({ ...noFilter, search: initialSearch });
  const [isGrouped, setGrouped] = useState(true);
  const [showsAll, setShowsAll] = useState(false);
  const [selectedId, setSelectedId] = useState(focusId);
  const { rows } = run;
  const unique = useMemo(() => requestsOnlyIn(run, other ?? run), [run, other]);
  const isFiltered = Object.values(filter).some(Boolean);
  const groups = useMemo(() => {
    const isShown = (row: LogRow) => showsAll || filter.resource !== '' || !isBackground(row);
    const matching = filterRows(rows.filter(isShown), filter);
    return isGrouped ? groupRepeats(matching, failedAt) : matching.map((row): RowGroup => [row]);
  }, [rows, filter, isGrouped, showsAll, failedAt]);
  const selectedGroup =
    groups.find((group) => group.some(({ id }) => id === selectedId)) ?? groups.at(-1);
  const selected = selectedGroup?.find(({ id }) => id === selectedId) ?? selectedGroup?.[0];
  const showContext = (): void => {
    setSelectedId(selected?.id);
    setFilter(noFilter);
    if (selected && isBackground(selected)) setShowsAll(true);
    if (!isFiltered) setGrouped(false);
  };
  const count = `${groups.flat().length.toLocaleString('en')} of ${pluralize(rows.length, 'request')}`;
  return (
    <section class="run" aria-label={run.title}>
      <header>
        {hasTitle && <h2>{run.title}</h2>}
        <Filters rows={rows} filter={filter} onChange={setFilter} />
        <Switch label="Group repeats" isOn={isGrouped} onChange={setGrouped} />
        <Switch label="Leases, Events, discovery" isOn={showsAll} onChange={setShowsAll} />
        <span class="dim">{count}</span>
      </header>
      {run.omissions.length > 0 && <p class="dim">{run.omissions.join(' ')}</p>}
      <div class="columns">
        <Rows
          key={JSON.stringify([filter, isGrouped, showsAll])}
          groups={groups}
          unique={unique}
          selected={selectedGroup}
          failedAt={failedAt}
          onSelect={setSelectedId}
        />
        {selected && (
          <RequestDetails key={selected.id} row={selected} onShowKey={onShowKey}>
            {(isFiltered || selectedGroup?.length !== 1) && (
              <button type="button" onClick={showContext}>
                {isFiltered ? 'Show its neighbors' : 'Show each repeat'}
              </button>
            )}
          </RequestDetails>
        )}
      </div>
    </section>
  );
}

interface SwitchProps {
  readonly label: string;
  readonly isOn: boolean;
  readonly onChange: (isOn: boolean) => void;
}

export const Switch = ({ label, isOn, onChange }: SwitchProps) => (
  <label>
    <input
      type="checkbox"
      checked={isOn}
      onChange={({ currentTarget }) => {
        onChange(currentTarget.checked);
        currentTarget.blur();
      }}
    />
    {label}
  </label>
);

interface FiltersProps {
  readonly rows: readonly LogRow[];
  readonly filter: RowFilter;
  readonly onChange: (filter: RowFilter) => void;
}

const choices = [
  ['User', 'user', (row: LogRow) => row.user],
  ['Client', 'client', clientOf],
  ['Resource', 'resource', (row: LogRow) => row.resource],
  ['Status', 'status', (row: LogRow) => String(row.code ?? '')],
] as const;

const Filters = ({ rows, filter, onChange }: FiltersProps) => (
  <>
    <input
      type="search"
      aria-label="Search"
      placeholder="Search"
      value={filter.search}
      onInput={({ currentTarget }) => {
        onChange({ ...filter, search: currentTarget.value });
      }}
    />
    {choices.map(([label, field, valueOf]) => {
      const named = Object.entries(field === 'status' ? statusFilters : {});
      const labels = new Map([['', `${label}: all`], ...named]);
      for (const value of [...new Set(rows.map(valueOf)), filter[field]].sort())
        labels.set(value, labels.get(value) ?? value);
      return (
        <select
          key={field}
          aria-label={label}
          value={filter[field]}
          onChange={({ currentTarget }) => {
            onChange({ ...filter, [field]: currentTarget.value });
          }}
        >
          {[...labels].map(([value, text]) => (
            <option key={value} value={value}>
              {text}
            </option>
          ))}
        </select>
      );
    })}
  </>
);

interface RowsProps {
  readonly groups: readonly RowGroup[];
  /** The requests that the other run never made. */
  readonly unique: ReadonlySet<LogRow>;
  readonly selected: RowGroup | undefined;
  readonly failedAt: string | undefined;
  readonly onSelect: (id: number) => void;
}

/** Opens with the selected row in the middle, and then scrolls only when the user does. */
function Rows({ groups, unique, selected, failedAt, onSelect }: RowsProps) {
  const center = selected ? groups.indexOf(selected) : 0;
  const [from, setFrom] = useState(Math.max(0, center - rowsPerStep));
  const [to, setTo] = useState(center + rowsPerStep);
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const row = box.current?.querySelector<HTMLElement>('[aria-selected=true]');
    if (row) box.current?.scrollTo(0, row.offsetTop - box.current.clientHeight / 2);
  }, []);
  const lastBeforeFailure = groups.findLast(([{ time }]) => time <= (failedAt ?? ''));
  const more = (label: string, onClick: () => void) => (
    <button type="button" class="more" onClick={onClick}>
      {label}
    </button>
  );
  return (
    <div class="rows" ref={box}>
      {from > 0 &&
        more('Earlier requests', () => {
          setFrom(Math.max(0, from - rowsPerStep));
        })}
      <table>
        <thead>
          <tr>
            {columns.map((title) => (
              <th key={title}>{title}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {groups.slice(from, to).map((group) => (
            <Fragment key={group[0].id}>
              <Row
                group={group}
                unique={unique}
                isSelected={group === selected}
                onSelect={onSelect}
              />
              {group === lastBeforeFailure && (
                <tr class="moment">
                  <td colSpan={columns.length}>{`Failed at ${formatTime(failedAt ?? '')}`}</td>
                </tr>
              )}
            </Fragment>
          ))}
        </tbody>
      </table>
      {to < groups.length &&
        more('Later requests', () => {
          setTo(to + rowsPerStep);
        })}
      {groups.length === 0 && <p>No request matches.</p>}
    </div>
  );
}

/** Times are in UTC, like those in objects and in the logs of a CI job. */
const formatTime = (time: string): string => time.slice(11, 23);

interface RowProps extends Pick<RowsProps, 'unique' | 'onSelect'> {
  readonly group: RowGroup;
  readonly isSelected: boolean;
}

function Row({ group, unique, isSelected, onSelect }: RowProps) {
  const [row] = group;
  const { id, time, user, resource, namespace, name, path, code = 0, fault, changed } = row;
  const target = resource === '' ? path : [namespace, name].filter(Boolean).join('/');
  const request = `${group.length > 1 ? `${group.length} x ` : ''}${describeTarget(row)}`;
  const revisions = [...new Set([row.revision, group.at(-1)?.revision])].join('–');
  const unchanged = changed === false ? 'no change' : row.reason;
  return (
    <tr
      class={unique.has(row) ? 'unique' : ''}
      aria-selected={isSelected}
      onClick={() => {
        onSelect(id);
      }}
    >
      <td>
        <button type="button">{formatTime(time)}</button>
      </td>
      <td title={user}>{shortUserName(user)}</td>
      <td title={row.userAgent}>{clientOf(row)}</td>
      <td class={group.length > 1 ? 'repeated' : ''}>{request}</td>
      <td>{target}</td>
      <td>{isRequest(row) && formatDuration(row.durationMs)}</td>
      <td class={code >= 400 ? 'error' : ''}>{formatStatus(row)}</td>
      <td>
        {changed === true ? <span class="change">{`revision ${revisions}`}</span> : unchanged}{' '}
        {fault && <mark>{`injected ${fault.type}`}</mark>}
        {unique.has(row) && <span class="badge warning">only in this run</span>}
      </td>
    </tr>
  );
}
