// The two panels on the left: the manifest or the lessons, and the terminals.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { LessonDrawer } from '../../console/ui/components/lesson-drawer.tsx';
import type { PlaygroundState } from './playground-state.ts';
import type { Terminals, TerminalTab } from './terminals.ts';

export interface StateProps {
  readonly state: PlaygroundState;
}

/** Shows an element that a library owns. */
function Mounted({ element }: { readonly element: HTMLElement }) {
  const parent = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => parent.current?.replaceChildren(element), [element]);
  return <div class="mounted" ref={parent} />;
}

export function WorkPanel({ state }: StateProps) {
  const { isOpen } = state.console.lessons;
  const edit = state.edit.value;
  const tab = (title: string, showsLessons: boolean) => (
    <button
      type="button"
      role="tab"
      aria-selected={isOpen.value === showsLessons}
      onClick={() => (isOpen.value = showsLessons)}
    >
      {title}
    </button>
  );
  return (
    <section id="work" aria-label="Manifest and lessons">
      <div class="toolbar">
        <div role="tablist">
          {tab(edit?.title ?? 'Manifest', false)}
          {tab('Lessons', true)}
        </div>
        {!isOpen.value && edit && (
          <>
            <button type="button" class="last" onClick={edit.cancel}>
              Cancel
            </button>
            <button type="button" class="primary" title="Save (Ctrl+Enter)" onClick={edit.save}>
              Save
            </button>
          </>
        )}
        {!isOpen.value && !edit && <ManifestButtons state={state} />}
      </div>
      <div id="manifest" hidden={isOpen.value}>
        <Mounted element={state.editor.element} />
        <Problems state={state} />
      </div>
      <LessonDrawer {...state.console} />
    </section>
  );
}

/** On a first visit, the prominent button starts the course. */
function ManifestButtons({ state }: StateProps) {
  const { isBeginner, startCourse } = state.console.lessons;
  const status = state.status.value.type;
  return (
    <>
      <button
        type="button"
        class={isBeginner ? 'last secondary' : 'primary'}
        title="Apply the manifest to the cluster (Ctrl+Enter)"
        aria-disabled={status !== 'ready' || state.isApplying.value}
        onClick={() => void state.apply()}
      >
        {status === 'starting' ? 'Starting…' : 'Apply'}
      </button>
      {isBeginner && (
        <button type="button" class="primary" onClick={startCourse}>
          Start lesson 1
        </button>
      )}
    </>
  );
}

function Problems({ state }: StateProps) {
  const problems = state.problems.value;
  return (
    <ul id="problems" aria-label="Problems" aria-live="polite">
      {problems.map(({ severity, line, message }, n) => (
        <li key={n} data-severity={severity}>
          {line !== undefined && (
            <button type="button" onClick={state.editor.goToLine.bind(state.editor, line)}>
              Line {line}
            </button>
          )}
          {message}
        </li>
      ))}
    </ul>
  );
}

export function TerminalPanel({ terminals }: { readonly terminals: Terminals }) {
  const { tabs, shown, isSplit, canAdd } = terminals;
  const open = (tab: TerminalTab): void => {
    terminals.show(tab);
    // A new tab's emulator opens after the next layout.
    requestAnimationFrame(() => requestAnimationFrame(tab.focus.bind(tab)));
  };
  return (
    <section id="terminals" aria-label="Terminals">
      <div class="toolbar">
        <div role="tablist" aria-multiselectable={isSplit.value}>
          {tabs.value.map((tab) => (
            <button
              key={tab}
              type="button"
              role="tab"
              aria-selected={shown.value.includes(tab)}
              data-busy={tab.isBusy.value}
              onClick={open.bind(undefined, tab)}
            >
              Terminal {tab.number}
            </button>
          ))}
        </div>
        {canAdd.value && (
          <button
            type="button"
            aria-label="New terminal"
            title="New terminal"
            onClick={() => {
              open(terminals.add());
            }}
          >
            +
          </button>
        )}
        <button type="button" class="last" onClick={() => (isSplit.value = !isSplit.value)}>
          {isSplit.value ? 'Show one' : 'Show two'}
        </button>
      </div>
      {tabs.value.map((tab) => (
        <div
          key={tab}
          class="terminal-pane"
          data-terminal={tab.number}
          hidden={!shown.value.includes(tab)}
        >
          <Mounted element={tab.element} />
        </div>
      ))}
    </section>
  );
}
