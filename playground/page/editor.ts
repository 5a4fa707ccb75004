// The manifest editor. It marks the server's errors at their lines.
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { yaml } from '@codemirror/lang-yaml';
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { setDiagnostics, type Diagnostic } from '@codemirror/lint';
import { EditorState, type Extension } from '@codemirror/state';
import { EditorView, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import type { Problem } from '../shell/types.js';

const colors = HighlightStyle.define([
  { tag: tags.propertyName, color: 'var(--active)' },
  { tag: tags.string, color: 'var(--success)' },
  { tag: [tags.comment, tags.meta, tags.punctuation], color: 'var(--muted)' },
]);

export class Editor {
  readonly #view: EditorView;
  readonly #extensions: Extension;

  /** @param onApply Called for Ctrl+Enter. Tab is not bound, so that it moves the focus. */
  constructor(text: string, onApply: () => void) {
    const apply = (): boolean => {
      onApply();
      return true;
    };
    this.#extensions = [
      lineNumbers(),
      history(),
      yaml(),
      syntaxHighlighting(colors),
      keymap.of([{ key: 'Mod-Enter', run: apply }, ...defaultKeymap, ...historyKeymap]),
      EditorView.contentAttributes.of({ 'aria-label': 'Manifest' }),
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
    const diagnostics = problems.flatMap(({ line, severity, message }): Diagnostic[] =>
      line === undefined ? [] : [{ ...this.#rangeOf(line), severity, message }],
    );
    const [first] = diagnostics;
    this.#view.dispatch(setDiagnostics(this.#view.state, diagnostics), {
      effects: first ? EditorView.scrollIntoView(first.from, { y: 'center' }) : [],
    });
  }

  goToLine(line: number): void {
    this.#view.dispatch({ selection: { anchor: this.#rangeOf(line).from }, scrollIntoView: true });
    this.#view.focus();
  }

  /** The range leaves out the indentation. The text may have become shorter since it was applied. */
  #rangeOf(line: number): { from: number; to: number } {
    const { doc } = this.#view.state;
    const { to, text } = doc.line(Math.min(line, doc.lines));
    return { from: to - text.trimStart().length, to };
  }
}
