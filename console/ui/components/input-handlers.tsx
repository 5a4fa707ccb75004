// Keyboard, pointer and wheel handlers. Dragging the timeline to the right goes back in time.
import type { AppState } from '../state/app-state.tsx';
import type { LessonsState } from '../state/lessons.tsx';
import { positionAt } from '../playback/animation.ts';

/**
 * Returns true if the focused input handles this key itself. The slider handles navigation keys but
 * not letters.
 */
const isHandledByInput = (target: EventTarget | null, key: string): boolean =>
  target instanceof HTMLInputElement && target.type === 'range'
    ? /^(?:Arrow|Page|Home|End)/.test(key)
    : target instanceof HTMLInputElement || target instanceof HTMLSelectElement;

/**
 * Up and Down move between keys. Left and Right then move between the changes of the selected key.
 */
function navigateChanges(app: AppState, pressedKey: string): boolean {
  const rows = app.frame.value.rows.filter(({ dots }) => dots.length > 0);
  const selection = app.selection.value;
  const rowIndex =
    selection?.type === 'change' ? rows.findIndex(({ key }) => key === selection.key) : -1;
  const rowStep = { ArrowUp: -1, ArrowDown: 1 }[pressedKey];
  const dotStep = { ArrowLeft: -1, ArrowRight: 1 }[pressedKey];
  if (rowStep === undefined && (dotStep === undefined || rowIndex < 0)) return false;
  const row =
    rows[Math.min(rows.length - 1, Math.max(0, rowIndex < 0 ? 0 : rowIndex + (rowStep ?? 0)))];
  if (row === undefined) return false;
  const dotIndex = row.dots.findIndex(
    ({ revision }) => selection?.type === 'change' && revision === selection.revision,
  );
  const last = row.dots.length - 1;
  const next =
    row.dots[dotStep === undefined ? last : Math.min(last, Math.max(0, dotIndex + dotStep))];
  if (next === undefined) return false;
  app.isPlaying.value = false;
  app.selection.value = { type: 'change', key: row.key, revision: next.revision };
  return true;
}

/**
 * In the key browser, Up and Down move between rows, even while the filter has focus. Enter opens
 * the row.
 */
function navigateKeyBrowser(app: AppState, pressedKey: string): boolean {
  const { keyBrowser, frame } = app;
  const rows = frame.value.rows;
  const currentIndex = rows.findIndex(({ key }) => key === keyBrowser.highlightedKey.value);
  if (pressedKey === 'Enter') {
    const row = rows[currentIndex];
    if (row) app.openKey(row.key);
    return row !== undefined;
  }
  const step = { ArrowUp: -1, ArrowDown: 1 }[pressedKey];
  if (step === undefined) return false;
  const next = currentIndex + step;
  if (next < 0 || next >= rows.length) app.scrollKeyBrowser(step);
  const last = app.frame.value.rows.length - 1;
  const highlightedIndex = Math.min(last, Math.max(0, next));
  keyBrowser.highlightedKey.value = app.frame.value.rows[highlightedIndex]?.key;
  return true;
}

const keyActions = (app: AppState, lessons: LessonsState): Record<string, () => void> => ({
  ' ': app.togglePlay,
  ArrowRight: app.step.bind(app, 1),
  ArrowLeft: app.step.bind(app, -1),
  Home: app.goTo.bind(app, -Infinity),
  End: app.goLive,
  f: () => (app.isFlowView.value = !app.isFlowView.value),
  // The key never closes the panel, because it is also pressed for a command that misses its terminal.
  l: () => (lessons.isOpen.value = true),
  '?': app.selector({ type: 'help' }),
  '/': app.openKeyBrowser.bind(app, ''),
  Enter: () => {
    const selection = app.selection.value;
    if (selection?.type === 'change') app.selection.value = { type: 'key', key: selection.key };
  },
});

export function installKeyboardHandlers(app: AppState, lessons: LessonsState): void {
  addEventListener('keydown', (event) => {
    const { key, target } = event;
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (key === 'Escape') {
      const menu = document.querySelector('#settings[open], .menu[open]');
      if (menu) {
        menu.removeAttribute('open');
        menu.querySelector('summary')?.focus();
      } else if (app.selection.value) app.closeSelection();
      else if (app.isFlowView.value) app.isFlowView.value = false;
      else app.openKeyBrowser(undefined);
      return;
    }
    if (app.keyFilter.value !== undefined && !app.selection.value && navigateKeyBrowser(app, key)) {
      event.preventDefault();
      return;
    }
    // The arrow keys and the space bar scroll the request table.
    if (isHandledByInput(target, key) || app.view.value === 'requests') return;
    const isButton = target instanceof Element && target.matches('button, summary');
    if (isButton && (key === ' ' || key === 'Enter')) return;
    if (app.view.value === 'raft' || !navigateChanges(app, key)) {
      const member = app.frame.value.members[Number(key) - 1];
      if (member) app.select({ type: 'member', name: member.name });
      const action = keyActions(app, lessons)[key];
      if (action === undefined) return;
      action();
    }
    event.preventDefault();
  });
}

const wheelDeltaPerColumn = 60;
const dragThreshold = 4;

export function installPointerHandlers(app: AppState): void {
  let drag: { readonly x: number; readonly position: number; isDragging: boolean } | undefined;
  const position = (): number => positionAt(app.scheduler.schedule, app.playbackTime.value);
  const isInTimeline = (target: EventTarget | null): target is Element =>
    target instanceof Element && target.closest('#diagram') !== null;
  // The first click of a double click changes what these controls do, as from kill to restart.
  addEventListener(
    'click',
    (event) => {
      const { detail: clickCount, target } = event;
      if (clickCount > 1 && target instanceof Element && target.closest('.command-control'))
        event.stopPropagation();
    },
    { capture: true },
  );
  addEventListener('pointerdown', ({ target, clientX }) => {
    if (!isInTimeline(target) || target.closest('.clickable, .dot, .breakpoint')) return;
    drag = { x: clientX, position: position(), isDragging: false };
  });
  addEventListener('pointermove', ({ clientX }) => {
    if (drag === undefined) return;
    const { columnWidth, scale } = app.layout.value;
    const moved = clientX - drag.x;
    if (Math.abs(moved) > dragThreshold) drag.isDragging = true;
    if (drag.isDragging)
      app.scrollToColumn(drag.position - (moved / columnWidth / scale) * app.frame.value.density);
  });
  addEventListener('pointerup', () => {
    if (drag?.isDragging === true) app.scrollToColumn(Math.round(position()));
    else if (drag) app.closeSelection();
    drag = undefined;
  });
  addEventListener(
    'wheel',
    (event) => {
      if (!isInTimeline(event.target)) return;
      event.preventDefault();
      const isSideways = Math.abs(event.deltaX) > Math.abs(event.deltaY);
      if (app.keyFilter.value !== undefined && !isSideways)
        app.scrollKeyBrowser(Math.sign(event.deltaY) * 3);
      else
        app.scrollToColumn(
          position() + (isSideways ? event.deltaX : event.deltaY) / wheelDeltaPerColumn,
        );
    },
    { passive: false },
  );
}
