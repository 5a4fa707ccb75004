// The Raft view: a sequence diagram with a column for each member, headed by its role and its log.
import type { WriteLatency } from '../../../lessons/write-latency.ts';
import { formatDuration } from '../../captions/format.ts';
import { Switch } from '../../report/run-table.tsx';
import type { AppState } from '../../state/app-state.tsx';
import { raftMembersAt } from '../../view-model/raft-members.ts';
import { rowsAt } from '../../view-model/raft-rows.ts';
import { inPixels } from '../shapes.tsx';
import { layOutColumns } from './columns.ts';
import { LogRows } from './log-rows.tsx';
import { MemberHeads } from './member-heads.tsx';
import { SequenceDiagram } from './sequence-diagram.tsx';

interface RaftViewProps {
  readonly app: AppState;
  /** The measurements of the lesson on latency, which take the place of the messages. */
  readonly latencies: readonly WriteLatency[] | undefined;
}

export function RaftView({ app, latencies }: RaftViewProps) {
  const { width, pad, barY, scale, raftY } = app.layout.value;
  const frame = app.frame.value;
  const { scheduler } = app;
  const options = { since: app.chartSince.value, foldsBackground: app.foldsBackground.value };
  const rows = rowsAt(scheduler, frame.playbackTime, options);
  const selection = app.selection.value;
  // The heads show the logs that a selected message met.
  const selected = selection?.type === 'message' ? selection.flight : undefined;
  const members = selected
    ? raftMembersAt(scheduler, { playbackTime: selected.from, realTime: selected.at })
    : raftMembersAt(scheduler, frame);
  // The other views shrink with the window. This one undoes the page's scale to stay readable.
  const fontSize = Math.round((app.isProjector.value ? 18 : 13) * Math.max(1, scale));
  const left = pad - 16;
  const size = { width: (width - 2 * left) * scale, height: (barY - 40 - raftY) * scale };
  const columns = layOutColumns(
    members.map(({ name }) => name),
    size.width,
    fontSize,
  );
  const hasLogRows = members.length > 3;
  const style = { ...inPixels({ left, top: raftY, ...size, fontSize }), scale: String(1 / scale) };
  return (
    <section id="raft" aria-label="Raft" style={style}>
      {hasLogRows && <LogRows members={members} columns={columns} />}
      <MemberHeads
        showsLogs={!hasLogRows}
        app={app}
        columns={columns}
        members={members}
        showsDiskTimes={latencies !== undefined}
      />
      {latencies ? (
        <LatencyBars rows={latencies} />
      ) : (
        <>
          <SequenceDiagram app={app} columns={columns} rows={rows} />
          <p class="folded">
            {selected
              ? 'The logs above are as they were when this message was sent.'
              : 'Heartbeats are folded. Click a message or a member.'}
            <Switch
              label="Fold background writes"
              isOn={app.foldsBackground.value}
              onChange={(isOn) => (app.foldsBackground.value = isOn)}
            />
          </p>
        </>
      )}
    </section>
  );
}

function LatencyBars({ rows }: { readonly rows: readonly WriteLatency[] }) {
  const maxMs = Math.max(500, ...rows.map(({ ms }) => ms));
  return (
    <>
      <h2>Latency of your writes</h2>
      <ul class="latencies" aria-label="Measured latency">
        {rows.map(({ name, count, from, ms }) => (
          <li key={from}>
            <span>{count === 1 ? name : `${name}, ${count} writes`}</span>
            <i style={{ width: `${(60 * ms) / maxMs}%` }} />
            <b>{formatDuration(ms)}</b>
          </li>
        ))}
      </ul>
    </>
  );
}
