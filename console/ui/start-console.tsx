// Starts the UI. It renders the caption, the timeline or request flow view, and the playback bar.
import { effect } from '@preact/signals';
import { PlaybackBar } from './components/playback-bar.tsx';
import { AppState } from './state/app-state.tsx';
import { followLabLinks } from './state/open-lab.tsx';
import { LessonsState } from './state/lessons.tsx';
import { connectEventSource } from './state/event-source.tsx';
import { installKeyboardHandlers, installPointerHandlers } from './components/input-handlers.tsx';
import { RequestFlow } from './components/request-flow/request-flow.tsx';
import { Timeline } from './components/timeline/timeline.tsx';
import { FaultControls } from './components/fault-buttons.tsx';
import { ControllerView } from './components/controller-view.tsx';
import { RequestTable } from './components/request-table.tsx';
import { RaftView } from './components/raft/raft-view.tsx';
import { ViewTabs } from './components/view-tabs.tsx';
import { Legend } from './components/legend.tsx';
import { CaptionArea } from './components/caption.tsx';
import { createTimelineContext } from './components/context.tsx';
import { inPixels } from './components/shapes.tsx';
import { tabsHeight } from './view-model/timeline-layout.ts';
import { embedder, endedCommand } from './state/embedder.tsx';
import { capitalize } from './captions/format.ts';
import { Monitor } from './components/monitor.tsx';

export interface ConsoleState {
  readonly app: AppState;
  readonly lessons: LessonsState;
}

export function Page({ app, lessons }: ConsoleState) {
  const { width, height, scale, isNarrow } = app.layout.value;
  // An embedding page has a main landmark of its own.
  const Root = embedder.value === undefined ? 'main' : 'div';
  const style = {
    width: `${width}px`,
    height: `${height}px`,
    transform: `translateY(${tabsHeight}px) scale(${scale})`,
  };
  return (
    <>
      <Root class="console-page" style={style}>
        <ViewTabs app={app} />
        <CurrentView app={app} lessons={lessons} />
        <CaptionArea app={app} />
        {embedder.value === undefined && !isNarrow && (
          <span id="product-name" style={inPixels({ top: (10 - tabsHeight) / scale })}>
            frontdesk
          </span>
        )}
        <KeyFilter app={app} />
        <ErrorBanner app={app} />
        <Legend app={app} />
        <PlaybackBar app={app} lessons={lessons} />
      </Root>
      {app.monitor.value && (
        <Monitor query={app.monitor.value} style={inPixels(app.monitorSize.value)} />
      )}
    </>
  );
}

function CurrentView({ app, lessons }: ConsoleState) {
  const view = app.isFlowView.value ? undefined : app.view.value;
  const lesson = lessons.current.value?.progress.lesson;
  if (view === 'raft')
    return <RaftView app={app} latencies={lesson?.showsLatency && lessons.measured.value} />;
  if (view === 'controllers')
    return <ControllerView app={app} showsCache={lesson?.showsCache === true} />;
  if (view === 'requests') return <RequestTable app={app} />;
  return (
    <>
      {app.isFlowView.value ? <RequestFlow app={app} /> : <Timeline app={app} />}
      <FaultControls {...createTimelineContext(app)} />
    </>
  );
}

function describeError({ refusal, hello, isConnected, controls }: AppState): string {
  if (refusal.value !== undefined) return `Disconnected. ${capitalize(refusal.value)}`;
  if (hello.value === undefined || isConnected.value) return controls.errorMessage.value;
  return 'The server does not answer, so the page shows the last known state. If the server was restarted, open the new link that it printed.';
}

/** Shows the server's last error message, or why the connection was lost. */
function ErrorBanner({ app }: { readonly app: AppState }) {
  const text = describeError(app);
  if (text === '') return null;
  return (
    <p id="error-banner" role="alert">
      {text}
    </p>
  );
}

/** The key filter input, which the slash key opens. Matching keys become timeline rows. */
function KeyFilter({ app }: { readonly app: AppState }) {
  const { pad, rulerY, fontSize, left, isNarrow } = app.layout.value;
  const filter = app.keyFilter.value;
  // The details of a selection cover the rows.
  if (filter === undefined || app.selection.value !== undefined) return null;
  const style = inPixels({
    left: pad,
    top: rulerY - 14,
    width: isNarrow ? 200 : left - pad - 82,
    fontSize,
  });
  const prefix = filter.endsWith('/') ? filter.replace(/^(?!\/)/, '/registry/') : undefined;
  return (
    <>
      <input
        id="filter"
        type="search"
        aria-label="Filter the keys"
        placeholder="/registry/ …"
        style={style}
        value={filter}
        ref={(input) => {
          input?.focus();
        }}
        onInput={({ currentTarget }) => {
          app.openKeyBrowser(currentTarget.value);
        }}
      />
      {prefix !== undefined && (
        <button
          id="as-table"
          type="button"
          style={inPixels({ left: left - 78, top: rulerY - 11, fontSize: fontSize - 1 })}
          onClick={app.selector({ type: 'table', prefix })}
        >
          As a table
        </button>
      )}
    </>
  );
}

interface StartOptions {
  /** Returns the permalink of the view to restore after each connection. */
  readonly readLink: () => string;
  readonly onFrame?: (at: number) => void;
}

/** The caller renders `Page` and the lesson drawer, and keeps `app.window` at the page's size. */
export function startConsole({ readLink, onFrame }: StartOptions): ConsoleState {
  const app = new AppState();
  const lessons = new LessonsState();
  effect(() => {
    document.documentElement.dataset['theme'] = app.isDark.value ? 'dark' : 'light';
  });
  installKeyboardHandlers(app, lessons);
  installPointerHandlers(app);
  followLabLinks(app);
  effect(() => {
    const lesson = lessons.current.value?.progress.lesson;
    app.focus.value = (lesson ?? lessons.challenge.value)?.focus;
    app.monitor.value = (lesson ?? lessons.challenge.value)?.monitor;
    app.hidesLog.value = lesson !== undefined && lesson.needs !== 'members';
    app.hidesPartitions.value = lessons.challenge.value?.hidesPartitions === true;
    app.chartSince.value = lessons.current.value?.beganAt ?? 0;
    app.controls.introduced.value = lessons.introduced.value;
  });
  effect(() => {
    const focus = app.focus.value;
    app.view.value = focus === 'controllers' || focus === 'raft' ? focus : 'timeline';
  });
  endedCommand.subscribe((command) => {
    if (command) lessons.handleEndedCommand(command);
  });
  // A new lesson does not wait for the rest of the previous one to be played.
  app.chartSince.subscribe(app.goLive);
  runFrames(app, (at) => {
    app.onAnimationFrame(at);
    lessons.revealUpTo(app.frame.value.realTime);
    onFrame?.(at);
  });
  // The server replays its buffered events on each connection, so the timeline is rebuilt.
  // Reading `showsBackground` subscribes to it, so that a change of that switch reconnects.
  effect(() => {
    app.showsBackground.value.valueOf();
    return connectEventSource(app, lessons, readLink);
  });
  return { app, lessons };
}

const idleAfterMs = 1000;
const idleFrameMs = 250;

/**
 * Calls `onFrame` for each animation frame. While the picture does not change, a slow timer takes
 * over, because even an empty frame wakes the browser's compositor. A hidden tab gets no
 * animation frames, so waiting for one there costs nothing.
 */
function runFrames(app: AppState, onFrame: (at: number) => void): void {
  let changedAt = 0;
  let idleTimer: number | undefined;
  const run = (at = performance.now()): void => {
    idleTimer = undefined;
    onFrame(at);
    if (document.hidden || at - changedAt < idleAfterMs) requestAnimationFrame(run);
    else idleTimer = window.setTimeout(run, idleFrameMs);
  };
  app.frame.subscribe(() => {
    changedAt = performance.now();
    if (idleTimer === undefined) return;
    window.clearTimeout(idleTimer);
    idleTimer = undefined;
    requestAnimationFrame(run);
  });
  requestAnimationFrame(run);
}
