// Renders the timeline as SVG. Columns are log entries, and rows are watchers, keys and Raft logs.
// It has no animations of its own: every frame is drawn from the view model and the layout.
import type { AppState } from '../../state/app-state.tsx';
import { BackupMarks } from './backup.tsx';
import { TimelineKeys, TimelineWatchers } from './keys.tsx';
import { TimelineRaftLogs } from './raft-log.tsx';
import { RequestMarker, TimelineRequest } from './request.tsx';
import type { ColumnView } from '../../view-model/frame.ts';
import {
  bottomOf,
  conflictingRevision,
  createTimelineContext,
  labelInterval,
  minLabelSize,
  type TimelineContext,
} from '../context.tsx';
import { apiServerTitle } from '../../view-model/request-position.ts';
import { Diagram, Region, titleOffset } from '../shapes.tsx';
import { widthOf } from '../labels.tsx';

export function Timeline({ app }: { readonly app: AppState }) {
  const context = createTimelineContext(app);
  const { layout, frame } = context;
  const { nowX, markerYs, watcherYs, rulerY, pad } = layout;
  const top = (watcherYs[0] ?? rulerY) - 14;
  return (
    <Diagram app={app} label={`Store at revision ${frame.storeRevision}`}>
      <rect
        class="grab"
        x={pad}
        y={top}
        width={nowX - pad}
        height={Math.max(0, bottomOf(layout) - top)}
      />
      {!layout.isNarrow && <Regions {...context} />}
      <CompactedArea {...context} />
      <line class="rail" x1={nowX} x2={nowX} y1={markerYs.client} y2={bottomOf(layout)} />
      <Columns {...context} />
      <BackupMarks {...context} />
      <TimelineWatchers {...context} />
      <TimelineKeys {...context} />
      <TimelineRaftLogs {...context} />
      <TimelineRequest {...context} />
      <ColumnLabels {...context} />
      <RequestMarker {...context} />
    </Diagram>
  );
}

function Regions({ app, layout, frame }: TimelineContext) {
  const { pad, width, left, nowX, right, rulerY, logY, markerYs, memberYs, smallFontSize } = layout;
  const regionProps = { left: pad - 12, right: width - pad + 12 };
  const isBrowsing = app.keyFilter.value !== undefined;
  const heading = (label: string, y: number) => (
    <text class="muted" x={left - 14} y={y} font-size={smallFontSize} text-anchor="end">
      {label}
    </text>
  );
  return (
    <g>
      {!isBrowsing && (
        <Region
          {...regionProps}
          title={apiServerTitle(frame.narrated)}
          left={nowX - 26}
          indent={right - nowX + 26}
          top={markerYs.client + 26}
          bottom={markerYs.transaction + 26}
        />
      )}
      <Region
        {...regionProps}
        title={isBrowsing ? '' : 'Key-value store'}
        top={rulerY - titleOffset}
        bottom={markerYs['before:disk'] - 11}
      />
      {!isBrowsing && heading('revision', rulerY)}
      <text class="muted" x={right} y={rulerY} font-size={smallFontSize}>
        value (keys omit /registry/)
      </text>
      {memberYs.length > 0 && (
        <Region
          {...regionProps}
          title="Raft log"
          top={logY - titleOffset}
          bottom={bottomOf(layout) + 15}
        />
      )}
      {memberYs.length > 0 && heading('index', logY)}
    </g>
  );
}

/** Shades the revisions before the last compaction. */
function CompactedArea({ layout, frame, x }: TimelineContext) {
  const { left, rulerY, markerYs, smallFontSize, isNarrow } = layout;
  const last = frame.columns.findLast(
    ({ column }) => (column.revision ?? Infinity) < frame.compacted,
  );
  const boundary = last === undefined ? left : x(last.column.columnNumber + 0.5);
  if (boundary <= left) return null;
  const [top, bottom] = [rulerY + 14, markerYs['before:disk'] - 11];
  return (
    <g>
      <rect class="compacted-area" x={left} y={top} width={boundary - left} height={bottom - top} />
      <line class="compaction-boundary" x1={boundary} x2={boundary} y1={top} y2={bottom + 20} />
      {!isNarrow && (
        <text
          class="muted"
          x={boundary - 8}
          y={bottom + 11}
          font-size={smallFontSize - 1}
          text-anchor="end"
        >{`compacted before revision ${frame.compacted}`}</text>
      )}
    </g>
  );
}

function Columns({ layout, frame, x, fade }: TimelineContext) {
  const { rulerY, logY, markerYs } = layout;
  // The lines leave a gap between the regions, where labels go.
  const inLog = layout.memberYs.length > 0 ? `M0 ${logY - titleOffset}V${bottomOf(layout)}` : '';
  const path = `M0 ${rulerY + 14}V${markerYs['before:disk'] - 11}${inLog}`;
  return (
    <g>
      {frame.columns.map(
        ({ column: { columnNumber: n }, isNarrated }) =>
          !isNarrated && (
            <path
              key={n}
              class="column-line"
              d={path}
              transform={`translate(${x(n)})`}
              opacity={fade(n)}
            />
          ),
      )}
    </g>
  );
}

/** The column labels. They are drawn last, so that they cover the lines. */
function ColumnLabels(context: TimelineContext) {
  const { groupSize, columns } = context.frame;
  const labelSpacing = labelInterval(context);
  // Only the last column of each group is drawn, so an exact multiple may not be among them.
  const hasLabel = ({ column: { columnNumber }, isNarrated }: ColumnView): boolean =>
    isNarrated ||
    (groupSize > 1
      ? (columnNumber + 1) % labelSpacing < groupSize
      : columnNumber % labelSpacing === 0);
  return (
    <g>
      {columns.filter(hasLabel).map((columnView) => (
        <ColumnLabel key={columnView.column.columnNumber} {...context} columnView={columnView} />
      ))}
    </g>
  );
}

/** Labels a column with its revision above the keys and its log index above the logs. */
function ColumnLabel(context: TimelineContext & { readonly columnView: ColumnView }) {
  const { app, layout, frame, x, fade, columnView } = context;
  const { column, isNarrated, isApplied } = columnView;
  const { rulerY, logY, fontSize, smallFontSize } = layout;
  const labelX = x(column.columnNumber);
  const isPast = frame.realTime === 0;
  const isDisplayedRevision = isPast && column.revision === frame.revision;
  const isConflict =
    frame.narrated?.isRejected === true && column.revision === (conflictingRevision(frame) ?? 0);
  const tone = isConflict ? 'error' : isNarrated && isApplied ? 'active' : '';
  const select = app.selector({ type: 'column', columnNumber: column.columnNumber });
  const { revision, firstRevision = revision } = column;
  const hasSpace =
    `${firstRevision ?? ''}–${revision ?? ''}`.length * (fontSize - 3) * 0.62 < layout.columnWidth;
  const showsRange = firstRevision !== revision && frame.density === 1 && hasSpace;
  const label = showsRange ? `${firstRevision ?? ''}–${revision ?? ''}` : (revision ?? '–');
  const sizeChange = showsRange ? -3 : (isNarrated && isApplied) || isDisplayedRevision ? 3 : 1;
  // Long numbers get a smaller font, so that neighbors do not touch.
  const fittingSize = showsRange
    ? Infinity
    : Math.max(
        minLabelSize,
        (fontSize * (layout.columnWidth - 8)) / widthOf(String(label), fontSize),
      );
  const isMuted = revision === undefined || revision < frame.compacted;
  return (
    <g class="clickable" opacity={fade(column.columnNumber)} onClick={select} text-anchor="middle">
      {(isApplied || isPast) && (
        <text
          class={`halo ${isMuted ? 'muted' : 'strong'} ${tone}`}
          x={labelX}
          y={rulerY}
          font-size={
            revision === undefined ? smallFontSize : Math.min(fontSize + sizeChange, fittingSize)
          }
        >
          {label}
        </text>
      )}
      {column.index !== undefined && layout.memberYs.length > 0 && (
        <text
          class={`halo ${isNarrated ? 'wide active' : 'muted'}`}
          x={labelX}
          y={logY}
          font-size={smallFontSize}
        >
          {column.index}
        </text>
      )}
    </g>
  );
}
