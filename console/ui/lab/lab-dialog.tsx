// The Raft lab's entry point. The lab covers the window, and shares nothing with the live cluster.
import { render } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { experiments } from '../../lab/experiments/experiments.ts';
import { formatLink } from '../../lab/link.ts';
import { positionBefore } from '../../lab/position.ts';
import type { AppState } from '../state/app-state.tsx';
import { isLabLink } from '../state/lab-link.ts';
import { Button } from './buttons.tsx';
import { Guide } from './guide.tsx';
import { LabControls } from './lab-controls.ts';
import { Logs } from './logs.tsx';
import { LastAction, PendingMessages } from './messages.tsx';
import { Player } from './player.ts';
import { Ring } from './ring.tsx';

/** Browsers limit how often a page may change its URL, and a held key would exceed that. */
const urlDelayMs = 200;

const playSelector = '.lab-primary';

const controls = new LabControls();
const player = new Player(controls, {
  after(delayMs, task) {
    const timer = window.setTimeout(task, delayMs);
    return () => {
      window.clearTimeout(timer);
    };
  },
});
// A hidden tab uses no CPU time, and the student misses nothing.
document.addEventListener('visibilitychange', player.pause);
const container = document.createElement('div');

/** The page's own link, which closing the lab puts back in the address bar. */
let pageLink = '';

/** @param previousLink The URL fragment before the lab was asked for. */
export function showLab(app: AppState, link: string | undefined, previousLink: string): void {
  if (!isLabLink(previousLink)) pageLink = previousLink;
  // Like a link, the tab adds a history entry, so that Back closes the lab and not the page.
  if (link === undefined) history.pushState(undefined, '', formatLink(controls.position.value));
  else controls.followLink(link);
  if (!container.isConnected) document.body.append(container);
  render(<LabDialog app={app} />, container);
}

export function hideLab(): void {
  player.pause();
  render(null, container);
}

function onClose(): void {
  hideLab();
  history.replaceState(undefined, '', pageLink || '#');
}

function updateUrl(): void {
  history.replaceState(undefined, '', formatLink(controls.position.value));
}

async function copyLink(): Promise<void> {
  player.pause();
  updateUrl();
  try {
    await navigator.clipboard.writeText(location.href);
    controls.notice.value = 'Copied a link to this state.';
  } catch {
    controls.notice.value = 'The address bar has a link to this state.';
  }
}

function onKeyDown(event: KeyboardEvent): void {
  // The console behind the dialog has shortcuts of its own.
  event.stopPropagation();
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const action = { p: player.toggle, n: controls.followScript, u: controls.undo, r: controls.redo }[
    event.key.toLowerCase()
  ];
  if (action === undefined) return;
  event.preventDefault();
  action();
}

function LabDialog({ app }: { readonly app: AppState }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    dialog.current?.showModal();
    // The browser would focus the menu, where an arrow key leaves the experiment.
    dialog.current?.querySelector<HTMLElement>(playSelector)?.focus({ preventScroll: true });
  }, []);
  useLayoutEffect(() => {
    const fragment = location.hash;
    const timer = window.setTimeout(() => {
      // Back changes the URL before `hashchange` reports it, and that entry is not the lab's.
      if (location.hash === fragment) updateUrl();
    }, urlDelayMs);
    // The focused button may have disappeared with its message or its step.
    const frame = requestAnimationFrame(() => {
      if (document.activeElement !== document.body) return;
      const isInScript = controls.position.value.commands.length === 0;
      const inList = dialog.current?.querySelector<HTMLElement>('.lab-pending[open] button');
      const play = dialog.current?.querySelector<HTMLElement>(playSelector);
      (isInScript ? play : (inList ?? play))?.focus({ preventScroll: true });
    });
    return () => {
      window.clearTimeout(timer);
      cancelAnimationFrame(frame);
    };
  }, [controls.position.value]);
  // On a small screen, the picture may be scrolled out of view when a play begins.
  useLayoutEffect(() => {
    if (!player.isPlaying.value) return;
    dialog.current?.scrollTo({ top: 0 });
    dialog.current?.querySelector('.lab-cluster')?.scrollTo({ top: 0 });
  }, [player.isPlaying.value]);
  return (
    <dialog
      id="lab"
      aria-label="Raft lab"
      class={app.isProjector.value ? 'large' : ''}
      ref={dialog}
      onClose={onClose}
      onKeyDown={onKeyDown}
    >
      <Header app={app} />
      <p role="status">{controls.notice.value}</p>
      <Guide controls={controls} player={player} />
      <Cluster />
    </dialog>
  );
}

function Header({ app }: { readonly app: AppState }) {
  const header = useRef<HTMLElement>(null);
  // On a phone, the caption sticks below the header, whose buttons take one or two rows.
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => {
      container.style.setProperty('--header-height', `${header.current?.offsetHeight ?? 0}px`);
    });
    if (header.current) observer.observe(header.current);
    return () => {
      observer.disconnect();
    };
  }, []);
  return (
    <header ref={header}>
      <h2>Raft lab</h2>
      <Toolbar />
      <Button onPress={() => (app.isDark.value = !app.isDark.value)}>
        {app.isDark.value ? 'Light' : 'Dark'}
      </Button>
      <Button onPress={() => header.current?.closest('dialog')?.close()}>Close</Button>
    </header>
  );
}

const Cluster = () => (
  <div class="lab-cluster">
    <div class="lab-outcome">
      <p class="lab-caption" aria-live="polite">
        {controls.caption.value.text}
      </p>
      <p role="alert">{controls.lab.value.findViolation()}</p>
    </div>
    <Ring key={controls.position.value.experiment.name} controls={controls} player={player} />
    <div class="lab-lists">
      <Logs controls={controls} />
      <PendingMessages controls={controls} />
      <LastAction controls={controls} />
    </div>
  </div>
);

function Toolbar() {
  const position = controls.position.value;
  const { isRuleOn } = controls.lab.value;
  const hasRuleSwitch = position.experiment.isIntroductory !== true || !isRuleOn;
  return (
    <>
      <select
        aria-label="Experiment"
        value={position.experiment.name}
        onChange={({ currentTarget }) => {
          controls.start(experiments[currentTarget.selectedIndex] ?? position.experiment);
        }}
      >
        {experiments.map(({ name, title }) => (
          <option key={name} value={name}>
            {title}
          </option>
        ))}
      </select>
      {hasRuleSwitch && (
        <button type="button" role="switch" aria-checked={isRuleOn} onClick={controls.switchRule}>
          Current-term rule: <b>{isRuleOn ? 'on' : 'off'}</b>
        </button>
      )}
      <HistoryButtons />
    </>
  );
}

/** A lab in which nothing has happened yet has no use for these. */
function HistoryButtons() {
  const position = controls.position.value;
  const { canUndo, canRedo } = controls;
  const hasBegun = positionBefore(position) !== undefined;
  if (!canUndo && !canRedo) return null;
  return (
    <>
      <Button isEnabled={canUndo} onPress={controls.undo}>
        Undo <kbd>U</kbd>
      </Button>
      <Button isEnabled={canRedo} onPress={controls.redo}>
        Redo <kbd>R</kbd>
      </Button>
      <Button isEnabled={hasBegun} onPress={controls.start.bind(controls, position.experiment)}>
        Start again
      </Button>
      <Button onPress={() => void copyLink()}>Copy link</Button>
    </>
  );
}
