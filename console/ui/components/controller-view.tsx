// The controller view. Each column is a write, drawn from its user's row down to its key's row. A
// dashed line leads from the change that the user's watch reported up to the user.
import { actionCaption } from '../captions/actions.ts';
import { nameInKey } from '../captions/format.ts';
import type { AppState } from '../state/app-state.tsx';
import {
  chartLimits,
  type ActionView,
  type ControllerChart,
} from '../view-model/controller-chart.ts';
import { Diagram, Region, titleOffset } from './shapes.tsx';
import { KeyLabel, Label, truncateToWidth } from './labels.tsx';

const captionHeight = 150;
const headerHeight = 48;
const cacheHeight = 118;
const maxColumnWidth = 56;

function computeGeometry(
  app: AppState,
  { actions, users, keys }: ControllerChart,
  showsCache: boolean,
) {
  const { pad, width, barY, left, fontSize, isNarrow } = app.layout.value;
  const bottom = barY - 42 - (showsCache ? cacheHeight : 0);
  const userRows = showsCache ? Math.max(2, users.length) : chartLimits.users;
  const rowHeight = (bottom - 6 - captionHeight - 2 * headerHeight) / (userRows + chartLimits.keys);
  const keysTop = captionHeight + headerHeight + rowHeight * userRows + 6;
  const first = isNarrow ? width / 3 : left + 2 * fontSize;
  const right = isNarrow ? width - pad : width - pad - 15 * fontSize;
  const column = Math.min(maxColumnWidth, (right - first - 12) / actions.length);
  return {
    left: first,
    right,
    column,
    keysTop,
    bottom,
    x: (index: number): number => first + column * (index + 0.5),
    userY: (user: string): number =>
      captionHeight + headerHeight + rowHeight * users.findIndex(({ name }) => name === user) + 4,
    keyY: (key: string): number => keysTop + headerHeight + rowHeight * keys.indexOf(key) + 4,
  };
}

interface ChartProps {
  readonly app: AppState;
  readonly chart: ControllerChart;
  readonly geometry: ReturnType<typeof computeGeometry>;
}

export function ControllerView({ app, showsCache }: { app: AppState; showsCache: boolean }) {
  const { width, pad } = app.layout.value;
  const chart = app.controllerChart.value;
  const props = { app, chart, geometry: computeGeometry(app, chart, showsCache) };
  const { keysTop, bottom } = props.geometry;
  const regionProps = { left: pad - 12, right: width - pad + 12 };
  return (
    <Diagram app={app} label="Writes and their causes">
      <Region
        {...regionProps}
        title="Clients and controllers"
        top={captionHeight}
        bottom={keysTop - 12}
      />
      <Region {...regionProps} title="Key-value store" top={keysTop} bottom={bottom} />
      <UserRows {...props} />
      <KeyRows {...props} />
      {chart.actions.map((action, index) => (
        <ActionLines key={index} {...props} action={action} index={index} />
      ))}
      {showsCache && <CacheAndStore {...props} />}
      {chart.actions.map((action, index) => (
        <ActionMarks key={index} {...props} action={action} index={index} />
      ))}
    </Diagram>
  );
}

function UserRows({ app, chart, geometry: { left, right, userY } }: ChartProps) {
  const { pad, width, fontSize, smallFontSize } = app.layout.value;
  const note = { x: right, y: 0, width: width - right - pad + 8, size: smallFontSize - 2 };
  const current = app.currentAction.value?.user;
  return (
    <g>
      {chart.users.map(({ name, watches }) => (
        <g key={name} class="user-row" transform={`translate(0 ${userY(name)})`}>
          <line class="rail" x1={left} x2={right - 12} />
          <Label
            text={name}
            tone={name === current ? 'strong active' : 'strong'}
            x={pad}
            y={0}
            width={left - pad - 14}
            size={fontSize}
          />
          {watches.length > 0 && <Label {...note} text={`watches ${watches.join(', ')}`} />}
        </g>
      ))}
    </g>
  );
}

/** Compares the keys in the store with those that the delayed watch has reported so far. */
function CacheAndStore({ app, chart: { actions, keys }, geometry }: ChartProps) {
  const { pad, width } = app.layout.value;
  const past = actions.slice(0, (app.pointedAction.value ?? actions.length) + 1);
  const keysAfter = (wanted: ActionView['type']): readonly string[] =>
    keys.filter((key) => past.some((action) => action.type === wanted && action.key === key));
  const [stored, cached] = [keysAfter('write'), keysAfter('late event')];
  const missing = stored.length - cached.length;
  const slot = Math.min(100, (geometry.right - geometry.left) / chartLimits.keys);
  const row = (title: string, present: readonly string[], y: number) => (
    <g transform={`translate(0 ${y})`} aria-label={`${title}: ${present.length}`}>
      <text class="strong" x={pad}>
        {title}
      </text>
      {stored.map((key, n) => (
        <g key={key} transform={`translate(${geometry.left + n * slot})`}>
          <rect
            class={present.includes(key) ? 'pod' : 'free'}
            y={-11}
            width={slot - 6}
            height={22}
            rx={5}
          />
          <text x={slot / 2 - 3} text-anchor="middle" font-size={13}>
            {present.includes(key) && truncateToWidth(nameInKey(key), slot - 10, 13)}
          </text>
        </g>
      ))}
    </g>
  );
  const top = geometry.bottom + 62;
  return (
    <g class="cache">
      <Region
        title="The controller’s cache"
        left={pad - 12}
        right={width - pad + 12}
        top={geometry.bottom + 12}
        bottom={geometry.bottom + cacheHeight}
      />
      {row('Pods in the store', stored, top)}
      {row('Pods in the cache', cached, top + 29)}
      <text class={missing > 0 ? 'strong error' : 'muted'} x={geometry.right} y={top + 29}>
        {missing > 0 ? `stale: ${missing} missing` : 'up to date'}
      </text>
    </g>
  );
}

function KeyRows({ app, chart: { keys, actions }, geometry: { left, right, keyY } }: ChartProps) {
  const { pad, width, fontSize, smallFontSize } = app.layout.value;
  const note = { x: right, y: 0, width: width - right - pad + 8, size: smallFontSize };
  return (
    <g>
      {keys.map((key) => {
        const { state } =
          actions.findLast((each) => each.type === 'write' && each.key === key) ?? {};
        return (
          <g key={key} class="key-row" transform={`translate(0 ${keyY(key)})`}>
            <line class="rail" x1={left} x2={right - 12} />
            <KeyLabel app={app} text={key} x={pad} y={0} width={left - pad - 6} size={fontSize} />
            <Label {...note} text={state?.isDeleted ? 'deleted' : (state?.summary ?? '')} />
          </g>
        );
      })}
    </g>
  );
}

type ActionProps = ChartProps & { readonly action: ActionView; readonly index: number };

function ActionLines({ app, chart, geometry, action, index }: ActionProps) {
  const { type, user, key, cause } = action;
  const [x, y] = [geometry.x(index), geometry.userY(user)];
  const tone = action === app.currentAction.value ? 'current' : '';
  const causeIndex = chart.actions.findIndex(
    (each) => each.type === 'write' && each.key === cause?.key && each.revision === cause.revision,
  );
  const [fromX, fromY] = [geometry.x(causeIndex), geometry.keyY(cause?.key ?? '')];
  const bend = fromX + geometry.column / 2;
  // Late events of one watch would share a horizontal line, so each gets a diagonal one.
  const route =
    type === 'late event'
      ? `L${x} ${y + 8}`
      : `Q${bend} ${fromY} ${bend} ${fromY - 14}V${y + 14}Q${bend} ${y} ${Math.min(x - 9, bend + 12)} ${y}H${x - 7}`;
  return (
    <g class={tone}>
      {causeIndex >= 0 && <path class="watch-event" d={`M${fromX} ${fromY}${route}`} />}
      {type !== 'late event' && (
        <path class="write-line" d={`M${x} ${y}V${geometry.keyY(key) - 9}`} />
      )}
    </g>
  );
}

function ActionMarks({ app, geometry, action, index }: ActionProps) {
  const { type, user, key, revision, state } = action;
  const { userY, keyY, keysTop, column } = geometry;
  const { dotRadius, smallFontSize } = app.layout.value;
  const isCurrent = action === app.currentAction.value;
  const fill = isCurrent ? 'fill-active' : 'fill-ink';
  const hasLabel = isCurrent || column > String(revision).length * smallFontSize * 0.62;
  return (
    <g
      class="action"
      transform={`translate(${geometry.x(index)})`}
      aria-label={actionCaption(app.scheduler.eventStore, action).headline}
      onPointerEnter={() => (app.pointedAction.value = index)}
      onPointerLeave={() => (app.pointedAction.value = undefined)}
    >
      <rect
        class="hit-area"
        x={-column / 2}
        width={column}
        y={captionHeight}
        height={geometry.bottom - captionHeight}
      />
      <rect
        class={type === 'late event' ? 'tentative' : fill}
        x={-6}
        y={userY(user) - 6}
        width={12}
        height={12}
        rx={2}
      />
      {type === 'conflict' && <path class="cross" d={`M-6 ${keyY(key) - 6}l12 12m0-12-12 12`} />}
      {type === 'write' && (
        <circle class={state?.isDeleted ? 'dot deletion' : fill} cy={keyY(key)} r={dotRadius - 1} />
      )}
      {type === 'write' && hasLabel && (
        <text
          class={isCurrent ? 'halo strong active' : 'halo muted'}
          y={keysTop + titleOffset}
          font-size={smallFontSize - 1}
          text-anchor="middle"
        >
          {revision}
        </text>
      )}
    </g>
  );
}
