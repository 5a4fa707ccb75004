// The members' logs as rows, with each index in one column. The heads of five members are too
// narrow for their logs.
import { maxCells, type LogCell, type RaftMember } from '../../view-model/raft-members.ts';
import { widthOf } from '../labels.tsx';
import { inPixels } from '../shapes.tsx';
import type { Columns } from './columns.ts';

interface LogRowsProps {
  readonly members: readonly RaftMember[];
  readonly columns: Columns;
}

export function LogRows({ members, columns: { width, fontSize } }: LogRowsProps) {
  const highestIndex = members[0]?.highestIndex ?? 0;
  const highestTerm = Math.max(...members.map(({ term }) => term));
  const nameWidth = Math.max(...members.map(({ name }) => widthOf(name, fontSize))) + 10;
  const cellWidth = widthOf(`${highestIndex} t${highestTerm}`, fontSize) + 14;
  const slotCount = Math.min(maxCells, Math.floor((width - nameWidth) / cellWidth));
  const firstIndex = Math.max(1, highestIndex - slotCount + 1);
  return (
    <div class="log-rows">
      {members.map(({ name, cells }) => (
        <div key={name}>
          <b style={inPixels({ width: nameWidth })}>{name}</b>
          <LogRow name={name} cells={cells} firstIndex={firstIndex} cellWidth={`${cellWidth}px`} />
        </div>
      ))}
    </div>
  );
}

interface LogRowProps {
  readonly name: string;
  readonly cells: readonly (LogCell & { readonly content?: string })[];
  /** The index in the first column. */
  readonly firstIndex: number;
  /** A CSS length. */
  readonly cellWidth: string;
}

export function LogRow({ name, cells, firstIndex, cellWidth }: LogRowProps) {
  const shown = cells.filter(({ index }) => index >= firstIndex);
  const lastIndex = cells.at(-1)?.index;
  return (
    <ol aria-label={`Log of ${name}`} style={{ gridAutoColumns: cellWidth }}>
      {shown.map(({ index, term, state, content }) => (
        <li
          key={index}
          class={`cell ${state}`}
          title={state === 'committed' ? 'committed' : 'not known to be committed'}
          style={{ gridColumn: String(index - firstIndex + 1), '--term': String(term) }}
        >
          <b>{index}</b> t{term}
          {content !== undefined && <div>{content}</div>}
        </li>
      ))}
      {shown.length === 0 && lastIndex !== undefined && <li>ends at entry {lastIndex}</li>}
    </ol>
  );
}
