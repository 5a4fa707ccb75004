// The caption area: a headline, an explanation and a detail panel. Selections and the key browser
// use the same area.
import type { AppState } from '../state/app-state.tsx';
import type { DetailPanel } from '../captions/detail-panel.ts';
import { actionCaption } from '../captions/actions.ts';
import { FaultButtons } from './fault-buttons.tsx';
import { capitalize, pluralize } from '../captions/format.ts';
import { getDetails, useKeyDetails } from '../state/use-key-details.tsx';
import { computeFlowLayout } from '../view-model/flow-layout.ts';
import { DetailsSheet, Lines } from './details-sheet.tsx';
import { historyCaption, selectCaption } from '../captions/select-caption.ts';
import {
  changeCaption,
  columnCaption,
  findNewerWrite,
  helpCaption,
  keyCaption,
  tableCaption,
  wholeChangeCaption,
  type SelectedItem,
  type SelectionCaption,
} from '../captions/selection.ts';
import { memberCaption } from '../captions/member-details.ts';
import { embedder } from '../state/embedder.tsx';
import { requestCaption } from '../captions/request-details.ts';
import { messageCaption } from '../captions/raft-messages.ts';
import { formatRequestLine } from '../captions/requests.ts';
import { inPixels } from './shapes.tsx';
import { withInlineCode } from './lesson-step.tsx';
import { PausedWriteControls } from './breakpoints.tsx';

/** Adds the error of the fetch, and a notice if the selected key has a newer write. */
function withNotices(app: AppState, caption: SelectionCaption): SelectionCaption {
  const details = getDetails(app);
  if (details === undefined) return caption;
  const { selection, revision, error } = details;
  const description = error
    ? `${capitalize(error.message).replace(/\.$/, '')}.`
    : caption.description;
  const newer =
    selection.type === 'key'
      ? findNewerWrite(app.scheduler.eventStore, selection.key, revision)
      : undefined;
  if (newer === undefined) return { ...caption, description };
  return { ...caption, ...newer, description: `${description}\n${newer.description}` };
}

function selectionCaption(app: AppState): SelectionCaption | undefined {
  const { eventStore } = app.scheduler;
  const selection = app.selection.value;
  const details = getDetails(app);
  switch (selection?.type) {
    case 'change': {
      const toCaption = selection.isWhole ? wholeChangeCaption : changeCaption;
      return toCaption(eventStore, selection.key, selection.revision, details?.key);
    }
    case 'key':
      return keyCaption(eventStore, selection.key, details?.key);
    case 'table': {
      const revision = details?.revision ?? app.frame.value.storeRevision;
      return tableCaption(selection.prefix, revision, details?.table);
    }
    case 'help':
      return helpCaption;
    case 'column':
      return columnCaption(eventStore, selection.columnNumber);
    case 'member':
      return memberCaption(app.scheduler, selection.name, app.frame.value);
    case 'message':
      return messageCaption(selection.flight);
    case 'request': {
      const request = eventStore.requests.get(selection.id);
      return request && requestCaption(eventStore, request);
    }
    case undefined:
      return undefined;
  }
}

/** Replaces the last caption of the previous lesson. */
const raftCaption = {
  headline: 'How the members agree',
  description:
    'Each member has its own copy of the log. Their messages appear here as they are sent.',
};

const playgroundCaption = {
  headline: 'Start with lesson 1.',
  description:
    'The lessons show how Kubernetes stores its data, one command at a time. Or press Apply, which sends the manifest through the API server into the key-value store below, where each object is a key under `/registry/`.',
};

/** A phone has one line for this below a headline with a long revision. */
function describeKeyBrowser(rowsBelow: number, isNarrow: boolean): string {
  const scroll = rowsBelow === 0 ? '' : `Scroll for ${pluralize(rowsBelow, 'more row')}.`;
  if (isNarrow) return scroll || 'Type to filter the keys.';
  return `Type to filter the keys, or click a prefix to open it. ${scroll}`.trimEnd();
}

function currentCaption(app: AppState): SelectionCaption {
  const { eventStore } = app.scheduler;
  const frame = app.frame.value;
  const selection = selectionCaption(app);
  if (selection) return withNotices(app, selection);
  if (app.view.value === 'controllers' && !app.isFlowView.value)
    return actionCaption(eventStore, app.currentAction.value);
  if (app.view.value === 'raft' && (frame.cue?.at ?? Infinity) <= app.chartSince.value)
    return raftCaption;
  const filter = app.keyFilter.value;
  if (filter !== undefined) {
    const count = eventStore.keyHistories.countAt(frame.storeRevision).toLocaleString('en');
    const below = app.keyBrowser.rowsBelow(app.layout.value.keyRows);
    return {
      headline: `${count} keys at revision ${frame.storeRevision}.`,
      description:
        frame.rows.length === 0
          ? `No key contains \`${filter}\`.`
          : describeKeyBrowser(below, app.layout.value.isNarrow),
    };
  }

  const isPast = !app.isPlaying.value && frame.cue === undefined && frame.revision > 0;
  if (isPast) return historyCaption(eventStore, frame, app.hello.value);
  const isFirstScreen = frame.cue === undefined && app.focus.value === undefined;
  if (isFirstScreen && embedder.value !== undefined) return playgroundCaption;
  return selectCaption(eventStore, frame, app.hello.value);
}

export function CaptionArea({ app }: { readonly app: AppState }) {
  const layout = app.layout.value;
  const { pad, nowX, descriptionSize, isNarrow, width } = layout;
  useKeyDetails(app);
  const caption = currentCaption(app);
  const isTimeline = app.view.value === 'timeline' || app.isFlowView.value;
  const isRaft = app.view.value === 'raft' && !isTimeline;
  const top = isNarrow || isRaft ? 18 : layout.markerYs.client - 18;
  // The Raft view needs the height for its messages.
  const headlineSize = layout.headlineSize * (app.selection.value || isRaft ? 0.7 : 1);
  if (app.view.value === 'requests' && !isTimeline && !app.selection.value) return null;
  // Only a wide timeline without the key browser has room for a selection above it. The details of
  // a member or a message are short.
  const isOneLine = isRaft && ['member', 'message'].includes(app.selection.value?.type ?? '');
  const isKeyBrowserOpen = app.keyFilter.value !== undefined;
  const hasRoom = isOneLine || (isTimeline && !isKeyBrowserOpen && !isNarrow);
  const hasSheet = caption.sheet !== undefined || (!hasRoom && app.selection.value !== undefined);
  const showsFlow = app.isFlowView.value && !app.selection.value;
  // A details sheet covers the timeline. Otherwise, leave space for the elapsed time next to the
  // marker.
  const captionWidth =
    isNarrow || hasSheet || showsFlow || !isTimeline ? width - 2 * pad : nowX - pad - 90;
  const diagramY = isRaft ? layout.raftY + 12 : (layout.watcherYs[0] ?? layout.rulerY);
  const end = hasSheet ? layout.barY - 42 : diagramY;
  const style = inPixels({ left: pad, top, width: captionWidth, height: end - 12 - top });
  // The Raft view has no other place for the server's error message.
  const isRejection = app.view.value === 'raft' && app.frame.value.cue?.scene === 'rejected';
  const hasPanel =
    app.selection.value !== undefined ||
    ((isTimeline || isRejection) && !isKeyBrowserOpen && !showsFlow && !isNarrow);
  return (
    <>
      <section id="caption" class={hasSheet ? 'long' : isOneLine ? 'one-line' : ''} style={style}>
        <h1 aria-live="polite" style={{ fontSize: `${headlineSize}px` }}>
          {caption.headline}
        </h1>
        <p style={{ fontSize: `${descriptionSize}px` }}>{withInlineCode(caption.description)}</p>
        {!hasSheet && <PausedWriteControls app={app} />}
        {hasPanel && caption.panel && (
          <DetailPanelView
            app={app}
            panel={isRejection || isOneLine ? { ...caption.panel, size: 'small' } : caption.panel}
          />
        )}
        <SelectionActions app={app} caption={caption} />
        {caption.sheet && <DetailsSheet app={app} sheet={caption.sheet} />}
        {app.selection.value && (
          <button id="close" type="button" onClick={app.closeSelection}>
            Close
          </button>
        )}
      </section>
      {showsFlow && caption.panel && <FlowDetailPanel app={app} panel={caption.panel} />}
    </>
  );
}

/**
 * The detail panel of the request flow view. It omits the request line, which that view already shows.
 */
function FlowDetailPanel({ app, panel }: { readonly app: AppState; readonly panel: DetailPanel }) {
  const layout = app.layout.value;
  const style = inPixels({ left: layout.pad, ...computeFlowLayout(layout).panel });
  const request = app.frame.value.narrated?.request;
  const command = request ? formatRequestLine(request) : '';
  const columns = panel.columns.map((lines) => lines.filter(({ text }) => text !== command));
  return (
    <div class="flow-panel" style={style}>
      <DetailPanelView app={app} panel={{ size: 'small', columns }} />
    </div>
  );
}

function DetailPanelView({ app, panel }: { readonly app: AppState; readonly panel: DetailPanel }) {
  const { codeSize, terminalSize, minFontSize } = app.layout.value;
  return (
    <div
      class={`panel ${panel.size}`}
      style={{
        fontSize: `${panel.size === 'big' ? terminalSize : Math.max(codeSize, minFontSize)}px`,
      }}
    >
      {panel.columns.map((lines, n) => (
        <Lines key={n} lines={lines} />
      ))}
    </div>
  );
}

/** Actions for the selected item, such as replaying a request. */
function SelectionActions({ app, caption }: { app: AppState; caption: SelectionCaption }) {
  const selection = app.selection.value;
  if (selection === undefined) return null;
  if (selection.type === 'member') {
    const member = app.frame.value.members.find(({ name }) => name === selection.name);
    // The Raft view has these buttons in its menus.
    if (app.view.value === 'raft' && !app.isFlowView.value) return null;
    return <div class="next">{member && <FaultButtons app={app} member={member} />}</div>;
  }
  const oldest = getDetails(app)?.error?.oldest;
  if (oldest !== undefined && ('key' in selection || selection.type === 'table')) {
    const atOldest: SelectedItem =
      selection.type === 'table'
        ? { ...selection, minRevision: oldest }
        : { type: 'key', key: selection.key, minRevision: oldest };
    return (
      <div class="next">
        <button type="button" onClick={app.selector(atOldest)}>
          Show the oldest available revision, {oldest}
        </button>
      </div>
    );
  }
  const mayReplay = selection.type === 'request' && app.trackOf(selection.id) !== undefined;
  if (selection.type !== 'request' && (caption.relatedItems ?? []).length === 0) return null;
  return (
    <div class="next">
      {caption.relatedItems?.map(({ label, selection: other }) => (
        <button key={label} type="button" onClick={app.selector(other)}>
          {label}
        </button>
      ))}
      {mayReplay && (
        <button
          type="button"
          onClick={() => {
            app.follow(selection.id);
          }}
        >
          Replay the request
        </button>
      )}
      {selection.type === 'request' && (
        <a href="trace?seconds=60" download title="Open the file at ui.perfetto.dev">
          Save the last minute as a trace
        </a>
      )}
    </div>
  );
}
