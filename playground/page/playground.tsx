// The page's layout: the header, the panels on the left, and the console on the right.
import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { Page } from '../../console/ui/start-console.tsx';
import { server } from '../../console/ui/state/server-connection.tsx';
import { memberCounts } from '../cluster/protocol.ts';
import { downloadFile } from './download-file.ts';
import { TerminalPanel, WorkPanel, type StateProps } from './panels.tsx';
import { Splitter } from './splitter.tsx';

const noticeMs = 5000;

/** The build sets this to true if the manual is beside the page. */
declare const HAS_MANUAL: boolean;
/** The manual needs a web server, but the page also opens from a file. */
const linksToManual = HAS_MANUAL && location.protocol !== 'file:';

/** The console's shortcuts are single keys, which must not fire from the rest of the page. */
function hideFromConsole(event: KeyboardEvent): void {
  event.stopPropagation();
}

function showLesson(): void {
  document.querySelector('#work')?.scrollIntoView();
}

export function Playground({ state }: StateProps) {
  // On a screen that is 1366 pixels wide, this gives the terminals 80 columns.
  const leftPercent = useSignal(44.3);
  const topPercent = useSignal(54);
  return (
    <div id="playground" class={state.console.app.isProjector.value ? 'large-text' : ''}>
      <Header state={state} />
      <main
        id="panes"
        style={{ '--left': `${leftPercent.value}%`, '--top': `${topPercent.value}%` }}
      >
        <div id="left" onKeyDown={hideFromConsole}>
          <WorkPanel state={state} />
          <Splitter label="Height of the editor" orientation="horizontal" percent={topPercent} />
          <TerminalPanel terminals={state.terminals.value} />
        </div>
        <Splitter label="Width of the editor" orientation="vertical" percent={leftPercent} />
        <ConsolePane state={state} />
      </main>
      <footer>
        <button id="back-to-lesson" type="button" onClick={showLesson}>
          ↑ Back to the lesson and its output
        </button>
      </footer>
      <Notice state={state} />
    </div>
  );
}

function Header({ state }: StateProps) {
  const { isDark } = state.console.app;
  return (
    <header onKeyDown={hideFromConsole}>
      <strong>
        frontdesk <span>playground</span>
      </strong>
      <p>A real Kubernetes API server and its Raft store.</p>
      <small>Reloading the page resets the cluster.</small>
      {/* Another tab keeps the cluster running. */}
      {linksToManual && (
        <a href="manual/" target="_blank">
          Manual
        </a>
      )}
      <div role="group" aria-label="Size of the cluster">
        {memberCounts.map((count) => (
          <button
            key={count}
            type="button"
            title={`Start a new cluster of ${count} members`}
            aria-pressed={count === state.memberCount}
            onClick={() => {
              if (count !== state.memberCount) state.reset(count);
            }}
          >
            {count} members
          </button>
        ))}
      </div>
      <button
        type="button"
        title="Start a new cluster"
        onClick={state.reset.bind(state, undefined)}
      >
        Reset
      </button>
      <button
        type="button"
        title="Copy a link to the open lesson or challenge, or to the manifest"
        onClick={() => void state.copyLink()}
      >
        Copy link
      </button>
      <button
        type="button"
        aria-label={isDark.value ? 'Use the light theme' : 'Use the dark theme'}
        onClick={() => (isDark.value = !isDark.value)}
      >
        {isDark.value ? 'Light' : 'Dark'}
      </button>
    </header>
  );
}

function Notice({ state: { notice } }: StateProps) {
  useEffect(() => {
    const timer = window.setTimeout(() => (notice.value = ''), noticeMs);
    return () => {
      window.clearTimeout(timer);
    };
  }, [notice.value]);
  return (
    <p id="notice" role="status">
      {notice.value}
    </p>
  );
}

/** Below this width, the console switches to its layout for phones. */
const minConsoleWidth = 760;
/** The style sheet has the same condition. */
const oneColumn = matchMedia('(max-width: 999px)');

function ConsolePane({ state }: StateProps) {
  const pane = useRef<HTMLElement>(null);
  const { app } = state.console;
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => {
      if (entry === undefined) return;
      const { width, height } = entry.contentRect;
      // Beside the editor, a narrower pane shows the same layout at a smaller scale.
      const zoom = oneColumn.matches ? 1 : Math.min(1, width / minConsoleWidth);
      pane.current?.style.setProperty('--zoom', String(zoom));
      app.window.value = { width: Math.round(width / zoom), height: height / zoom };
    });
    if (pane.current) observer.observe(pane.current);
    return () => {
      observer.disconnect();
    };
  }, [app]);
  const status = state.status.value;
  return (
    <section id="console" aria-label="Console" ref={pane} onClick={downloadFromWorker}>
      <Page {...state.console} />
      {status.type === 'starting' && (
        <p id="cluster-status">Starting {state.memberCount} members…</p>
      )}
      {status.type === 'failed' && (
        <p id="cluster-status" role="alert">
          The cluster did not start: {status.reason}. Press Reset, or try a current version of
          Chrome or Firefox.
        </p>
      )}
    </section>
  );
}

/** The console's link to a trace names a route, which the browser cannot request here. */
function downloadFromWorker(event: MouseEvent): void {
  const link = event.target instanceof Element ? event.target.closest('a[download]') : null;
  if (link === null) return;
  event.preventDefault();
  void server.fetch(link.getAttribute('href') ?? '').then(async (response) => {
    downloadFile('frontdesk-trace.json', await response.blob());
  });
}
