// Keyboard, pointer and wheel handlers. Dragging the timeline to the right goes back in time.
import type { Desk } from '../state/app-state.js';
import type { Lessons } from '../state/lessons.js';
import { positionAt } from '../playback/animation.js';

/**
 * Returns true if the focused input handles this key itself. The slider handles navigation keys but
 * not letters.
 */
const isField = (target: EventTarget | null, key: string): boolean =>
  target instanceof HTMLInputElement && target.type === 'range'
    ? /^(?:Arrow|Page|Home|End)/.test(key)
    : target instanceof HTMLInputElement || target instanceof HTMLSelectElement;

/**
 * Up and Down move between keys. Left and Right then move between the changes of the selected key.
 */
function walk(desk: Desk, pressed: string): boolean {
  const rows = desk.picture.value.rows.filter(({ dots }) => dots.length > 0);
  const chosen = desk.chosen.value;
  const at = chosen?.type === 'change' ? rows.findIndex(({ key }) => key === chosen.key) : -1;
  const down = { ArrowUp: -1, ArrowDown: 1 }[pressed];
  const on = { ArrowLeft: -1, ArrowRight: 1 }[pressed];
  if (down === undefined && (on === undefined || at < 0)) return false;
  const row = rows[Math.min(rows.length - 1, Math.max(0, at < 0 ? 0 : at + (down ?? 0)))];
  if (row === undefined) return false;
  const dot = row.dots.findIndex(
    ({ revision }) => chosen?.type === 'change' && revision === chosen.revision,
  );
  const last = row.dots.length - 1;
  const next = row.dots[on === undefined ? last : Math.min(last, Math.max(0, dot + on))];
  if (next === undefined) return false;
  desk.isPlaying.value = false;
  desk.chosen.value = { type: 'change', key: row.key, revision: next.revision };
  return true;
}

/**
 * In the key browser, Up and Down move between rows, even while the filter has focus. Enter opens
 * the row.
 */
function walkRegistry(desk: Desk, pressed: string): boolean {
  const { registry, picture } = desk;
  const rows = picture.value.rows;
  const marked = rows.findIndex(({ key }) => key === registry.marked.value);
  if (pressed === 'Enter') {
    const row = rows[marked];
    if (row) desk.openKey(row.key);
    return row !== undefined;
  }
  const step = { ArrowUp: -1, ArrowDown: 1 }[pressed];
  if (step === undefined) return false;
  const next = marked + step;
  if (next < 0 || next >= rows.length) desk.scroll(step);
  const last = desk.picture.value.rows.length - 1;
  const line = Math.min(last, Math.max(0, next));
  registry.marked.value = desk.picture.value.rows[line]?.key;
  return true;
}

const does: Readonly<Record<string, (desk: Desk) => void>> = {
  ' ': (desk) => {
    desk.play();
  },
  ArrowRight: (desk) => {
    desk.step(1);
  },
  ArrowLeft: (desk) => {
    desk.step(-1);
  },
  Home: (desk) => {
    desk.goTo(-Infinity);
  },
  End: (desk) => {
    desk.goLive();
  },
  f: (desk) => {
    desk.isFollowing.value = !desk.isFollowing.value;
  },
  '?': (desk) => {
    desk.choose({ type: 'help' });
  },
  '/': (desk) => {
    desk.open('');
  },
  Enter: (desk) => {
    const chosen = desk.chosen.value;
    if (chosen?.type === 'change') desk.chosen.value = { type: 'key', key: chosen.key };
  },
};

export function followKeys(desk: Desk, lessons: Lessons): void {
  addEventListener('keydown', (event) => {
    const { key, target } = event;
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (key === 'Escape') {
      if (desk.chosen.value) desk.close();
      else if (desk.isFollowing.value) desk.isFollowing.value = false;
      else desk.open(undefined);
      return;
    }
    if (desk.filter.value !== undefined && !desk.chosen.value && walkRegistry(desk, key)) {
      event.preventDefault();
      return;
    }
    if (isField(target, key)) return;
    if (target instanceof HTMLButtonElement && (key === ' ' || key === 'Enter')) return;
    if (key === 'l') lessons.toggle();
    else if (!walk(desk, key)) {
      const member = desk.picture.value.members[Number(key) - 1];
      if (member) desk.choose({ type: 'member', name: member.name });
      const act = does[key];
      if (act === undefined) return;
      act(desk);
    }
    event.preventDefault();
  });
}

const wheelColumn = 60;
const slack = 4;

export function followPointer(desk: Desk): void {
  let held: { readonly x: number; readonly position: number; isPulled: boolean } | undefined;
  const position = (): number => positionAt(desk.director.programme, desk.shown.value);
  const isPaper = (target: EventTarget | null): target is Element =>
    target instanceof Element && target.closest('#score') !== null;
  addEventListener('pointerdown', ({ target, clientX }) => {
    if (!isPaper(target) || target.closest('.pick, .dot, .gate')) return;
    held = { x: clientX, position: position(), isPulled: false };
  });
  addEventListener('pointermove', ({ clientX }) => {
    if (held === undefined) return;
    const { column, scale } = desk.layout.value;
    const moved = clientX - held.x;
    if (Math.abs(moved) > slack) held.isPulled = true;
    if (held.isPulled)
      desk.pull(held.position - (moved / column / scale) * desk.picture.value.density);
  });
  addEventListener('pointerup', () => {
    if (held?.isPulled === true) desk.pull(Math.round(position()));
    else if (held) desk.close();
    held = undefined;
  });
  addEventListener(
    'wheel',
    (event) => {
      if (!isPaper(event.target)) return;
      event.preventDefault();
      const isSideways = Math.abs(event.deltaX) > Math.abs(event.deltaY);
      if (desk.filter.value !== undefined && !isSideways) desk.scroll(Math.sign(event.deltaY) * 3);
      else desk.pull(position() + (isSideways ? event.deltaX : event.deltaY) / wheelColumn);
    },
    { passive: false },
  );
}
