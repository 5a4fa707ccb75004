// Gives the problems of one document their positions and excerpts.
import type { DocumentText } from '../../apiserver/apimachinery/document-stream.ts';
import { getOptionalString, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { keyPath } from '../../apiserver/apimachinery/json/util.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { SourceMap, type Span } from '../../apiserver/apimachinery/yaml/source-map.ts';
import {
  columnAt,
  LineCounter,
  YamlSyntaxError,
} from '../../apiserver/apimachinery/yaml/syntax-error.ts';
import { printable, showInvisible } from '../../runtime/text/sanitize.ts';
import type { Diagnostic, DiagnosticRange, ExcerptLine, Fix } from './diagnostic.ts';
import { addsNoText, fixField, quoteKey } from './fixes.ts';
import { isSamePath, maxProblems, parentOf, type FieldPath, type Problem } from './problem.ts';
import { holdsSecret, isPublicField, maskMalformedKey } from './secrets.ts';
import { quote } from './wording.ts';

/** A longer line, such as that of compact JSON, is cut around its mark. */
const maxExcerptLength = 120;
export const hiddenValue = '<hidden>';

/** An object, and its path in the document, which is not empty for an item of a List. */
export interface PlacedObject {
  readonly object: JsonObject;
  readonly path: FieldPath;
}

/** Which value of a repeated key the file's reader keeps, in the words of the hint. */
export type KeptValue = 'the last' | 'one';

type Description = Pick<Problem, 'code' | 'message' | 'hint' | 'severity'> &
  Pick<Diagnostic, 'fixes'>;

export class Locator {
  readonly #file: string;
  readonly #source: DocumentText;
  readonly #isInSecretFile: () => boolean;
  readonly #lineCounter: LineCounter;
  readonly #writtenText: string;
  #lines: readonly string[] | undefined;
  #map: SourceMap | undefined;
  #holdsSecret: boolean | undefined;

  /** @param writtenText The text for excerpts, if `source` has repaired lines. */
  constructor(
    file: string,
    source: DocumentText,
    isInSecretFile = (): boolean => true,
    writtenText = source.text,
  ) {
    this.#file = file;
    this.#source = source;
    this.#isInSecretFile = isInSecretFile;
    this.#writtenText = writtenText;
    this.#lineCounter = new LineCounter(source.text, source.firstLine);
  }

  /** Returns a locator that shows no value, for a text that may have a credential anywhere. */
  static forSecret(file: string, source: DocumentText): Locator {
    const locator = new Locator(file, source);
    locator.#holdsSecret = true;
    return locator;
  }

  get holdsSecret(): boolean {
    return (this.#holdsSecret ??= holdsSecret(this.#source.text, this.#isInSecretFile));
  }

  get #sourceMap(): SourceMap {
    try {
      return (this.#map ??= new SourceMap(this.#source.text, this.#source.format));
    } catch (error) {
      if (!(error instanceof YamlSyntaxError)) throw error;
      // JSON allows a few characters that YAML does not. Its problems are then at its start.
      return (this.#map = new SourceMap('{}', 'json'));
    }
  }

  /** Reports a mistake in the text itself. */
  atRange(range: DiagnosticRange, finding: Description): Diagnostic {
    return this.#diagnostic(finding, range, this.holdsSecret ? undefined : this.#excerpt(range));
  }

  atField(problem: Problem, { object, path: prefix }: PlacedObject): Diagnostic {
    const { path, isAtKey = false, related } = problem;
    const range = this.#rangeOfField(prefix, path, isAtKey);
    const excerpt = this.holdsSecret
      ? this.#maskedExcerpt(range, prefix, path)
      : this.#excerpt(
          range,
          related &&
            this.#excerptLine(this.#rangeOfField(prefix, related.path, false), related.label),
        );
    const kind = getString(object, 'kind');
    const name = {
      apiVersion: getString(object, 'apiVersion'),
      kind,
      namespace: getOptionalString(object, 'metadata', 'namespace'),
      name: getString(object, 'metadata', 'name'),
    };
    return {
      ...this.#diagnostic(problem, range, excerpt),
      object: kind === '' ? undefined : name,
      field: this.fieldName(path),
    };
  }

  /** Like `atField`, with the problem's changes as fixes. The object must be the one in the text. */
  atFieldWithFixes(problem: Problem, placed: PlacedObject): Diagnostic {
    const { path, changes = [] } = problem;
    const fixes = changes.flatMap((change) => {
      const full =
        change.type === 'move' ? { ...change, to: [...placed.path, ...change.to] } : change;
      const fix = fixField(this.#source, this.#sourceMap, [...placed.path, ...path], full);
      if (fix === undefined) return [];
      // A new key comes from the schema, but a new value may be derived from the old one.
      const isPublic = change.type === 'rename' || (change.type === 'set' && isPublicField(path));
      return isPublic || !this.holdsSecret || (change.type !== 'set' && addsNoText(fix)) ? fix : [];
    });
    return { ...this.atField(problem, placed), fixes };
  }

  /** Whether a repeated key may hide a whole object, as after a missing "---", or "-" in a List. */
  get mayMergeObjects(): boolean {
    return this.#sourceMap.repeatedKeys.some(({ path }) =>
      /^(?:items\.\d+\.)*(?:kind|metadata|items)$/.test(path.join('.')),
    );
  }

  /** Whether a repeated key certainly hides an object: `items`, or both `kind` and `metadata`. */
  get mergesObjects(): boolean {
    const paths = new Set(this.#sourceMap.repeatedKeys.map(({ path }) => path.join('.')));
    return [...paths].some(
      (path) =>
        path === 'items' ||
        (/^(?:items\.\d+\.)*kind$/.test(path) && paths.has(path.replace(/kind$/, 'metadata'))),
    );
  }

  /**
   * If `kind` is repeated, the document holds several objects. Each later one gets one diagnostic,
   * and `objectStarts` has its line.
   */
  findRepeatedKeys(keptValue: KeptValue = 'the last'): {
    diagnostics: Diagnostic[];
    objectStarts: number[];
  } {
    const repeatedKeys = this.#sourceMap.repeatedKeys.slice(0, maxProblems);
    // Every object is separated, so that the rest is not parsed again for each group of them.
    const atRoot = this.#sourceMap.repeatedKeys.filter(({ path }) => path.length === 1);
    const joinsObjects = ['kind', 'metadata'].every((key) =>
      atRoot.some(({ path }) => path[0] === key),
    );
    // A missing "-" repeats the first key of an item, and often its other keys too.
    const startsItem = (path: FieldPath): boolean =>
      typeof path.at(-2) === 'number' &&
      this.#sourceMap.find(parentOf(path)).node.members?.keys().next().value === path.at(-1);
    const mergedItems = repeatedKeys
      .map(({ path }) => path)
      .filter(startsItem)
      .map(parentOf);
    const reported = joinsObjects
      ? atRoot.filter(({ path }) => path[0] === atRoot[0]?.path[0])
      : repeatedKeys.filter(
          ({ path }) =>
            startsItem(path) || !mergedItems.some((item) => isSamePath(item, parentOf(path))),
        );
    const firstRanges = new Map<Span, DiagnosticRange>();
    const diagnostics = reported.map(({ path, first, repeated }): Diagnostic => {
      // Going back to the same first key for each of many repetitions would take quadratic time.
      const firstRange = firstRanges.get(first) ?? this.#rangeOf(first);
      firstRanges.set(first, firstRange);
      const range = this.#rangeOf(repeated);
      const key = quote(this.fieldName(path.slice(-1)) ?? '');
      const message = `repeated key ${key}, which line ${firstRange.line} already sets`;
      let hint = `only ${keptValue} value counts; remove or merge one of them`;
      if (joinsObjects)
        hint = 'is a "---" missing before this line? Without it, the object above is lost';
      else if (startsItem(path)) hint = 'is a "-" missing, to start a new list item?';
      const { line, column } = range;
      const insert = (title: string, from: number, text: string): Fix[] => [
        { title, edits: [{ line, column: from, endLine: line, endColumn: column, text }] },
      ];
      let fixes: Fix[] = [];
      if (joinsObjects) fixes = insert('Add "---"', column, '---\n');
      else if (startsItem(path) && column > 2) fixes = insert('Add "-"', column - 2, '- ');
      const excerpt = this.holdsSecret
        ? undefined
        : this.#excerpt(range, this.#excerptLine(firstRange, 'first set here'));
      return {
        ...this.#diagnostic({ code: 'repeated-key', message, hint, fixes }, range, excerpt),
        field: this.fieldName(path),
      };
    });
    const starts = diagnostics.flatMap(({ range }) =>
      joinsObjects && range?.column === 1 ? range.line : [],
    );
    return { diagnostics, objectStarts: starts };
  }

  /** Warns of values such as `!word`, whose first word YAML reads as a tag. */
  findLocalTags(): Diagnostic[] {
    if (this.#source.format === 'json' || !/[:,[-] +![^\s!]/.test(this.#source.text)) return [];
    return this.#sourceMap.localTags.slice(0, maxProblems).map((span) =>
      this.atRange(this.#rangeOf(span), {
        code: 'syntax',
        severity: 'warning',
        message: 'a word that starts with "!" is read as a YAML tag, and is dropped from the value',
        hint: 'put the whole value in quotes if it is text',
      }),
    );
  }

  /** Warns of keys such as `no` and `1.10`, which are stored as `false` and `1.1`. */
  findChangedKeys(): Diagnostic[] {
    return this.#sourceMap.changedKeys.slice(0, maxProblems).map(({ span, stored }) =>
      this.atRange(this.#rangeOf(span), {
        code: 'syntax',
        severity: 'warning',
        message: `the key ${this.#source.text.slice(span.start, span.end)} is not read as a string, and is stored as ${quote(stored)}`,
        hint: 'put the key in quotes',
        fixes: [quoteKey(this.#source, span)],
      }),
    );
  }

  fieldName(path: FieldPath): string | undefined {
    const keys = path.map((key) =>
      typeof key === 'string' && this.holdsSecret ? maskMalformedKey(key) : key,
    );
    return path.length === 0 ? undefined : keyPath(keys);
  }

  #diagnostic(
    finding: Description,
    { line, column, endColumn }: DiagnosticRange,
    excerpt: Diagnostic['excerpt'],
  ): Diagnostic {
    const { severity = 'error', code, message, hint, fixes } = finding;
    const { text, firstLine, firstColumn } = this.#source;
    const shift = line === firstLine ? firstColumn - 1 : 0;
    const range = { line, column: column + shift, endColumn: endColumn + shift };
    const template = /^# Source: (.+)/.exec(text)?.[1];
    return { file: this.#file, range, severity, code, message, hint, fixes, template, excerpt };
  }

  /** A missing field is marked at the key of its closest ancestor, and the object at its kind. */
  #rangeOfField(prefix: FieldPath, path: FieldPath, isAtKey: boolean): DiagnosticRange {
    const { node, depth } = this.#sourceMap.find([...prefix, ...path]);
    const isScalar = depth === prefix.length + path.length && node.members === undefined;
    const kind = depth === prefix.length ? node.members?.get('kind')?.value : undefined;
    const span =
      kind ?? (isScalar && !isAtKey ? (node.value ?? node.key) : (node.key ?? node.value));
    if (span !== undefined) return this.#rangeOf(span);
    // An empty list item has no text.
    return path.length > 0
      ? this.#rangeOfField(prefix, parentOf(path), true)
      : this.#rangeOf({ start: 0, end: 1 });
  }

  #rangeOf({ start, end }: Span): DiagnosticRange {
    const { text } = this.#source;
    const column = columnAt(text, start);
    const [firstLine = ''] = text.slice(start, end).split('\n', 1);
    return {
      line: this.#lineCounter.lineAt(start),
      column,
      endColumn: column + Math.max(firstLine.length, 1),
    };
  }

  #lineText(line: number): string {
    return (this.#lines ??= this.#writtenText.split('\n'))[line - this.#source.firstLine] ?? '';
  }

  /** Shows the marked line, after the related line or else after the line above it. */
  #excerpt(range: DiagnosticRange, related?: ExcerptLine): ExcerptLine[] {
    const marked = this.#excerptLine(range);
    if (related !== undefined && related.line !== range.line)
      return [related, marked].sort((a, b) => a.line - b.line);
    const above = this.#lineText(range.line - 1);
    if (above.trim() === '' || above.length > maxExcerptLength) return [marked];
    return [{ line: range.line - 1, text: toVisible(above) }, marked];
  }

  #excerptLine({ line, column, endColumn }: DiagnosticRange, label?: string): ExcerptLine {
    const text = this.#lineText(line);
    const from =
      text.length > maxExcerptLength ? Math.max(column - 1 - maxExcerptLength / 2, 0) : 0;
    const to = from + maxExcerptLength;
    const before = (from > 0 ? '...' : '') + toVisible(text.slice(from, column - 1));
    const marked = toVisible(text.slice(column - 1, Math.min(endColumn - 1, to)));
    const after = toVisible(text.slice(endColumn - 1, to)) + (to < text.length ? '...' : '');
    return {
      line,
      text: before + marked + after,
      mark: { start: before.length, end: before.length + marked.length, label },
    };
  }

  /** Shows only a key that starts its line. The line may hold other values in flow style. */
  #maskedExcerpt(
    range: DiagnosticRange,
    prefix: FieldPath,
    path: FieldPath,
  ): Diagnostic['excerpt'] {
    const { line, column, endColumn } = this.#rangeOfField(prefix, path, true);
    const [, indent = '', key = '', rest = ''] =
      /^( *)([\w./"'-]+):( .*)?$/.exec(this.#lineText(line)) ?? [];
    if (line !== range.line || column !== indent.length + 1 || endColumn !== column + key.length)
      return undefined;
    if (rest === '' || (isPublicField(path) && /^ +[\w./"'-]+$/.test(rest)))
      return [this.#excerptLine(range)];
    const text = `${indent}${key}: ${hiddenValue}`;
    const mark =
      range.column === column
        ? { start: column - 1, end: endColumn - 1 }
        : { start: text.length - hiddenValue.length, end: text.length };
    return [{ line, text, mark }];
  }
}

/** Also escapes the characters that are invisible or that reorder text. */
const toVisible = (text: string): string => showInvisible(printable(text.replaceAll('\t', '    ')));
