// The manifest editor. It underlines mistakes during typing, and the server's errors after an apply.
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { yaml } from '@codemirror/lang-yaml';
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { setDiagnostics, type Action, type Diagnostic } from '@codemirror/lint';
import { EditorState, type Extension } from '@codemirror/state';
import { EditorView, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { findMistakes } from '../shell/find-mistakes.ts';
import type { Fix, Problem } from '../shell/types.ts';

const colors = HighlightStyle.define([
  { tag: tags.propertyName, color: 'var(--active)' },
  { tag: tags.string, color: 'var(--success)' },
  { tag: [tags.comment, tags.meta, tags.punctuation], color: 'var(--muted)' },
]);

/** A line is usually invalid while it is being typed, so the check waits for a pause. */
const checkDelayMs = 500;

interface EditorCallbacks {
  /** Called for Ctrl+Enter. Tab is not bound, so that it moves the focus. */
  readonly onApply: () => void;
  /** Called after an edit, with the mistakes that are then underlined. */
  readonly onChecked: (mistakes: readonly Problem[]) => void;
}

export class Editor {
  readonly #view: EditorView;
  readonly #extensions: Extension;
  readonly #onChecked: EditorCallbacks['onChecked'];
  #checkTimer: number | undefined;

  constructor(text: string, { onApply, onChecked }: EditorCallbacks) {
    this.#onChecked = onChecked;
    const apply = (): boolean => {
      onApply();
      return true;
    };
    this.#extensions = [
      lineNumbers(),
      history(),
      yaml(),
      EditorView.updateListener.of(({ docChanged }) => {
        if (docChanged) this.#scheduleCheck();
      }),
      syntaxHighlighting(colors),
      keymap.of([{ key: 'Mod-Enter', run: apply }, ...defaultKeymap, ...historyKeymap]),
      EditorView.contentAttributes.of({ 'aria-label': 'Manifest', tabindex: '0' }),
    ];
    this.#view = new EditorView({ doc: text, extensions: this.#extensions });
  }

  /** Shows another text. Returns a function that brings back the present one, with its history. */
  swap(text: string): () => void {
    const { state } = this.#view;
    this.#view.setState(EditorState.create({ doc: text, extensions: this.#extensions }));
    return () => {
      this.#view.setState(state);
    };
  }

  focus(): void {
    this.#view.focus();
  }

  get element(): HTMLElement {
    return this.#view.dom;
  }

  get text(): string {
    return this.#view.state.doc.toString();
  }

  set text(insert: string) {
    this.#view.dispatch({ changes: { from: 0, to: this.#view.state.doc.length, insert } });
  }

  /** Underlines the problems that have a line, and scrolls to the first. */
  showProblems(problems: readonly Problem[]): void {
    // The server's answer includes what only the cluster knows, so it stays until the next edit.
    if (problems.length > 0) clearTimeout(this.#checkTimer);
    const diagnostics = this.#toDiagnostics(problems);
    const [first] = diagnostics;
    this.#view.dispatch(setDiagnostics(this.#view.state, diagnostics), {
      effects: first ? EditorView.scrollIntoView(first.from, { y: 'center' }) : [],
    });
  }

  goToLine(line: number): void {
    this.#view.dispatch({ selection: { anchor: this.#rangeOf(line).from }, scrollIntoView: true });
    this.#view.focus();
  }

  #scheduleCheck(): void {
    clearTimeout(this.#checkTimer);
    this.#checkTimer = window.setTimeout(() => void this.#check(), checkDelayMs);
  }

  async #check(): Promise<void> {
    const { text } = this;
    const mistakes = await findMistakes(text);
    if (text !== this.text) return;
    this.#view.dispatch(setDiagnostics(this.#view.state, this.#toDiagnostics(mistakes)));
    this.#onChecked(mistakes);
  }

  #toDiagnostics(problems: readonly Problem[]): Diagnostic[] {
    return problems.flatMap(({ line, column, endColumn, severity, message, fixes = [] }) =>
      line === undefined
        ? []
        : [
            {
              ...this.#rangeOf(line, column, endColumn),
              severity,
              message,
              actions: fixes.map((fix) => this.#toAction(fix)),
            },
          ],
    );
  }

  /** The positions of a fix hold only for the text that was checked. */
  #toAction({ title, edits }: Fix): Action {
    const { doc } = this.#view.state;
    const offsetOf = (line: number, column: number): number => doc.line(line).from + column - 1;
    return {
      name: title,
      apply: (view) => {
        if (!view.state.doc.eq(doc)) return;
        const changes = edits.map(({ line, column, endLine, endColumn, text }) => ({
          from: offsetOf(line, column),
          to: offsetOf(endLine, endColumn),
          insert: text,
        }));
        view.dispatch({ changes });
      },
    };
  }

  /** A whole line leaves out its indentation. The text may have become shorter since it was applied. */
  #rangeOf(line: number, column?: number, endColumn = Infinity): { from: number; to: number } {
    const { doc } = this.#view.state;
    const { from, to, text } = doc.line(Math.min(line, doc.lines));
    const start = column === undefined ? to - text.trimStart().length : from + column - 1;
    return { from: Math.min(start, to), to: Math.min(from + endColumn - 1, to) };
  }
}
