// Kubernetes parses a dialect of YAML 1.1, while js-yaml parses YAML 1.2. The two agree on
// structure and differ on tokens. One pass over the tokens rewrites what only Kubernetes accepts
// and rejects what only js-yaml accepts. Every token stays on its line.
// package.json pins js-yaml, because a fix in it can change the result of an adaptation.
import { columnAt, LineCounter, YamlSyntaxError } from './syntax-error.ts';

/** The offsets at which a replaced piece of text ends, before and after the rewriting. */
export interface Rewrite {
  readonly inputEnd: number;
  readonly outputEnd: number;
}

/**
 * Returns the first document of `text` in YAML 1.2 syntax, and appends each change to `rewrites`.
 * Throws YamlSyntaxError.
 */
export const toYaml12 = (text: string, firstLine: number, rewrites?: Rewrite[]): string =>
  new DialectRewriter(text, firstLine, rewrites).rewrite();

/** Limits the spaces that are inserted, which grow with indentation times the number of lines. */
const maxInsertedSpaces = 16 << 20;
/** Kubernetes looks no further than this for the colon after a key. */
export const maxImplicitKeyLength = 1024;

const controlCharacter = /[\0-\x08\v\f\x0e-\x1f\x7f-\x9f\ufffe\uffff]/;
const unicodeSeparators = /[\u2028\u2029]/g;
const documentMarker = /(?:---|\.\.\.)(?![^ \t\n])/y;
const anchorName = /[\w-]*/y;
const nonBlanks = /[^ \t\n]*/y;
const blanks = /[ \t\n]*/y;
const spaces = / */y;
const restOfLine = /[^\n]*/y;
const blockHeader = /[|>][-+1-9]{0,2}/y;
const plainEndInBlock = /\n|:(?![^ \t\n])|[ \t]#/g;
const plainEndInFlow = /[\n,?[\]{}]|:(?![^ \t\n])|[ \t]#/g;
const escapeSequence = /\\(?:u([\da-fA-F]{4})|U([\da-fA-F]{8})|.)/g;

const isBlank = (character: string | undefined): boolean =>
  character === ' ' || character === '\n' || character === '\t' || character === undefined;

class DialectRewriter {
  /** The input, with `\n` for every line break except U+2028 and U+2029, which scalars keep. */
  readonly #original: string;
  /** The input, with `\n` for every line break. Its offsets are those of `#original`. */
  readonly #text: string;
  readonly #firstLine: number;
  readonly #rewrites: Rewrite[] | undefined;
  #output = '';
  #copiedUntil = 0;
  #insertedSpaces = 0;
  #offset = 0;
  #lineStart = 0;
  #flowDepth = 0;
  /** The offset of the outermost open bracket. */
  #flowStart = 0;
  /** The columns of the open block collections. */
  readonly #indents: number[] = [];
  /** Whether a block mapping key can start here. A tab is an error wherever one can. */
  #canStartKey = true;
  /** Whether the most recent indicator (`-`, `?` or `:`) still lacks its node. */
  #expectsNode = false;
  /** The offset of the most recent token that may turn out to be a block mapping key. */
  #keyStart = -1;
  /** Whether that token must be a key, because it is at the indentation of its collection. */
  #isKeyRequired = false;

  constructor(text: string, firstLine: number, rewrites: Rewrite[] | undefined) {
    this.#rewrites = rewrites;
    this.#original = text.replace(/^\ufeff/, '').replaceAll(/\r\n?|\x85/g, '\n');
    this.#text = this.#original.replaceAll(unicodeSeparators, '\n');
    this.#firstLine = firstLine;
  }

  rewrite(): string {
    const text = this.#text;
    let hasStarted = false;
    while (this.#offset < text.length) {
      const character = text.charAt(this.#offset);
      if (character === ' ') this.#offset++;
      else if (character === '\n') this.#lineBreak();
      else if (character === '\t') this.#tab();
      else if (character === '#') this.#comment();
      else if (character === '%' && !hasStarted) this.#directive();
      else {
        if (!this.#isDocumentMarker(this.#offset)) this.#token(character);
        else if (hasStarted || character === '.') break;
        else {
          this.#offset += '---'.length;
          this.#canStartKey = false;
        }
        hasStarted = true;
      }
    }
    this.#rejectControlCharacters();
    this.#rejectMissingColon();
    if (this.#flowDepth > 0)
      throw this.#error(this.#flowStart, `${text.charAt(this.#flowStart)} is never closed`);
    return this.#output + text.slice(this.#copiedUntil, this.#offset);
  }

  get #indent(): number {
    return this.#indents.at(-1) ?? -1;
  }

  #lineBreak(): void {
    this.#lineStart = ++this.#offset;
    if (this.#flowDepth === 0) this.#canStartKey = true;
    else if (!this.#isDocumentMarker(this.#offset))
      this.#replace(this.#offset, this.#offset, this.#padding());
  }

  #tab(): void {
    if (this.#flowDepth === 0 && this.#canStartKey) throw this.#tabError(this.#offset);
    this.#replace(this.#offset, ++this.#offset, ' ');
  }

  #comment(): void {
    if (!isBlank(this.#text[this.#offset - 1])) this.#replace(this.#offset, this.#offset, ' ');
    this.#offset = this.#skip(restOfLine, this.#offset);
  }

  #directive(): void {
    const start = this.#offset;
    this.#offset = this.#skip(restOfLine, start);
    if (!/^%(?:YAML[ \t]+1\.1\b|TAG[ \t])/.test(this.#text.slice(start, this.#offset)))
      throw this.#error(start, 'only the directives %YAML 1.1 and %TAG are supported');
  }

  #token(character: string): void {
    if (this.#keyStart < this.#lineStart) this.#rejectMissingColon();
    const isInFlow = this.#flowDepth > 0;
    if (!isInFlow) while (this.#indent > this.#offset - this.#lineStart) this.#indents.pop();
    const isAlone = isBlank(this.#text[this.#offset + 1]);
    if (isInFlow && (character === ':' || character === '?')) {
      this.#offset++;
      if (!isAlone) this.#replace(this.#offset, this.#offset, ' ');
    } else if (!isInFlow && isAlone && '-?:'.includes(character)) this.#blockIndicator(character);
    else {
      if (!isInFlow && this.#canStartKey) {
        this.#keyStart = this.#offset;
        this.#isKeyRequired =
          this.#offset - this.#lineStart === this.#indent && !'|>'.includes(character);
      }
      this.#canStartKey = false;
      this.#node(character);
      if (character !== '&' && character !== '!') this.#expectsNode = false;
    }
  }

  #blockIndicator(character: string): void {
    const endsKey = character === ':' && this.#keyStart >= this.#lineStart;
    if (endsKey && this.#offset - this.#keyStart > maxImplicitKeyLength)
      throw this.#error(this.#offset, `a key is longer than ${maxImplicitKeyLength} characters`);
    if (!endsKey && !this.#canStartKey) {
      const construct = character === ':' ? 'mapping values' : 'block collection entries';
      throw this.#error(
        this.#offset,
        `${construct} are not allowed in this context${this.#nonBreakingSpaceHint()}`,
      );
    }
    const column = (endsKey ? this.#keyStart : this.#offset) - this.#lineStart;
    if (column > this.#indent) this.#indents.push(column);
    this.#keyStart = -1;
    this.#isKeyRequired = false;
    this.#expectsNode = true;
    this.#canStartKey = !endsKey;
    this.#offset++;
  }

  #node(character: string): void {
    if (character === '[' || character === '{') {
      if (this.#flowDepth++ === 0) this.#flowStart = this.#offset;
      this.#offset++;
    } else if (character === ']' || character === '}') {
      if (this.#flowDepth > 0) this.#flowDepth--;
      this.#offset++;
    } else if (character === ',') this.#offset++;
    else if (character === '&' || character === '*') this.#anchor();
    else if (character === '!') this.#tag();
    else if (character === '"' || character === "'") this.#quotedScalar(character);
    else if ((character === '|' || character === '>') && this.#flowDepth === 0) this.#blockScalar();
    else if ('|>%@`'.includes(character))
      throw this.#error(this.#offset, `a value that starts with ${character} must be quoted`);
    else if (
      character === '\ufeff' &&
      /^(?:---|#)/.test(this.#text.slice(this.#offset + 1, this.#offset + 4))
    )
      throw this.#error(this.#offset, 'found a byte order mark (BOM) inside a document');
    else this.#plainScalar();
  }

  /** The name of an anchor or alias ends before a colon, so `*a: b` is a mapping entry. */
  #anchor(): void {
    const start = this.#offset + 1;
    this.#offset = this.#skip(anchorName, start);
    if (this.#offset === start || !/^[ \t\n?:,\]}%@`]?$/.test(this.#text.charAt(this.#offset))) {
      const reason = 'the name after & or * may contain only letters, digits, "-" and "_"';
      throw this.#error(start, `${reason}; quote the value if it is a string`);
    }
    if (!isBlank(this.#text[this.#offset])) this.#replace(this.#offset, this.#offset, ' ');
  }

  /** A tag may contain commas and brackets. Such a tag has no meaning, so any other will do. */
  #tag(): void {
    const start = this.#offset;
    this.#offset = this.#skip(nonBlanks, start);
    const tag = this.#text.slice(start, this.#offset);
    if (tag.startsWith('!<') || /^!(?:[\w-]*![\w/:.-]+|[\w/:.-]*)$/.test(tag)) return;
    if (tag === '!!' || /[^\w;/?:@&=+$,.!~*'()[\]%-]/.test(tag))
      throw this.#error(start, 'invalid tag; a string that starts with ! must be quoted');
    this.#replace(start, this.#offset, '!custom');
  }

  #plainScalar(): void {
    const text = this.#text;
    const start = this.#offset;
    const isInFlow = this.#flowDepth > 0;
    const terminator = isInFlow ? plainEndInFlow : plainEndInBlock;
    let end: number;
    do {
      terminator.lastIndex = this.#offset;
      end = terminator.exec(text)?.index ?? text.length;
      this.#offset = end;
    } while (text[end] === '\n' && this.#continuesOnLaterLine());
    if (isInFlow) {
      if (text[this.#offset] === '?')
        throw this.#error(end, 'a value that contains ? must be quoted inside [] or {}');
      const scalar = text.slice(start, end);
      // YAML 1.2 takes the last character of `[cat, -]` and `[a:]` for an indicator.
      const needsQuotes = (scalar === '-' || scalar.endsWith(':')) && !isBlank(text[end]);
      const rewritten = needsQuotes ? `'${scalar.replaceAll("'", "''")}'` : scalar;
      if (needsQuotes || this.#lineStart > start) this.#replace(start, end, this.#pad(rewritten));
    }
    if (this.#offset > end) {
      // The blank lines after a plain scalar may contain tabs.
      const gap = text.slice(end, this.#offset).replaceAll('\t', ' ');
      this.#replace(end, this.#offset, isInFlow ? this.#pad(gap) : gap);
      if (!isInFlow) this.#canStartKey = true;
    }
  }

  /** Skips the blanks after one line of a plain scalar and reports whether the scalar goes on. */
  #continuesOnLaterLine(): boolean {
    const text = this.#text;
    const indent = this.#indent;
    for (const end = this.#skip(blanks, this.#offset); this.#offset < end; this.#offset++) {
      if (text[this.#offset] === '\n') this.#lineStart = this.#offset + 1;
      else if (text[this.#offset] === '\t' && this.#offset - this.#lineStart <= indent)
        throw this.#tabError(this.#offset);
    }
    const next = text[this.#offset];
    if (next === undefined || next === '#' || this.#isDocumentMarker(this.#offset)) return false;
    return this.#flowDepth > 0 || this.#offset - this.#lineStart > indent;
  }

  #quotedScalar(quote: string): void {
    const text = this.#text;
    const start = this.#offset;
    let isSimple = true;
    let offset = start + 1;
    for (let isEscaped = false; ; offset++) {
      const character = text[offset];
      if (character === undefined || (character === '\n' && this.#isDocumentMarker(offset + 1)))
        throw this.#error(start, `the closing ${quote} of a string is missing`);
      if (character === '\n') this.#lineStart = offset + 1;
      if (isEscaped) isEscaped = false;
      else if (quote === '"' && character === '\\') [isEscaped, isSimple] = [true, false];
      else if (character === quote) {
        if (quote === '"' || text[offset + 1] !== "'") break;
        isEscaped = true;
      }
    }
    this.#offset = offset + 1;
    if (isSimple && this.#lineStart <= start) return;
    let scalar = this.#original.slice(start, this.#offset);
    if (!isSimple) scalar = this.#rewriteEscapes(scalar, start);
    scalar = scalar.replaceAll(/(?:(?<![ \t\\])[ \t]+)?([\u2028\u2029])[ \t]*/g, '$1');
    this.#replace(start, this.#offset, this.#pad(scalar));
  }

  #rewriteEscapes(scalar: string, start: number): string {
    return scalar.replaceAll(
      escapeSequence,
      (escape, short: string | undefined, long: string | undefined, offset: number) => {
        const code = Number.parseInt(short ?? long ?? '0', 16);
        if (escape === '\\/' || (code >= 0xd800 && code <= 0xdfff) || code > 0x10ffff)
          throw this.#error(start + offset, `invalid escape sequence ${escape}`);
        return escape === "\\'" ? "'" : escape;
      },
    );
  }

  #blockScalar(): void {
    const text = this.#text;
    const start = this.#offset;
    const headerEnd = this.#skip(blockHeader, start);
    const bodyStart = Math.min(this.#skip(restOfLine, headerEnd) + 1, text.length);
    let header = text.slice(start, headerEnd);
    const digit = /\d/.exec(header)?.[0];
    let indent = digit === undefined ? undefined : Math.max(this.#indent, 0) + Number(digit);
    let lacksFinalBreak = false;
    for (this.#offset = bodyStart; this.#offset < text.length;) {
      const first = this.#skip(spaces, this.#offset);
      const column = first - this.#offset;
      if (text[first] === '\t' && column < (indent ?? Infinity)) throw this.#tabError(first);
      if (first < text.length && text[first] !== '\n') {
        indent ??= Math.max(column, this.#indent + 1, 1);
        if (column < indent) break;
      }
      const end = this.#skip(restOfLine, first);
      lacksFinalBreak = end === text.length && end - this.#offset > (indent ?? Infinity);
      this.#offset = Math.min(end + 1, text.length);
    }
    // js-yaml supplies a final line break that the input lacks.
    if (lacksFinalBreak) header = `${header.replace(/[-+]/, '')}-`;
    // Kubernetes allows the header on a line of its own at the indentation of its key.
    if (this.#expectsNode && start - this.#lineStart === this.#indent) header = ` ${header}`;
    this.#replace(start, headerEnd, `${header} `);
    if (this.#original.slice(bodyStart, this.#offset) !== text.slice(bodyStart, this.#offset)) {
      const continuation = new RegExp(`([\u2028\u2029]) {${indent ?? 0}}`, 'g');
      const body = this.#original.slice(bodyStart, this.#offset).replaceAll(continuation, '$1');
      this.#replace(bodyStart, this.#offset, body);
    }
    this.#lineStart = this.#offset;
    this.#canStartKey = true;
  }

  /** Kubernetes ignores the indentation of lines inside brackets and quotes; YAML 1.2 does not. */
  #padding(): string {
    this.#insertedSpaces += this.#indent + 1;
    if (this.#insertedSpaces > maxInsertedSpaces)
      throw this.#error(this.#offset, 'too many lines inside deeply indented brackets or quotes');
    return ' '.repeat(this.#indent + 1);
  }

  #pad(lines: string): string {
    return lines.replaceAll('\n', () => `\n${this.#padding()}`);
  }

  #rejectMissingColon(): void {
    if (!this.#isKeyRequired) return;
    // Lines that were appended in UTF-16 fail here first.
    this.#rejectControlCharacters();
    const reason = "could not find expected ':' followed by a space";
    const hints = this.#nonBreakingSpaceHint() + this.#wrappedLineHint();
    throw this.#error(this.#keyStart, reason + hints);
  }

  /** A copy from a terminal breaks a long Base64 value, such as a kubeconfig's, into lines. */
  #wrappedLineHint(): string {
    const before = this.#text.slice(Math.max(0, this.#keyStart - 33), this.#keyStart);
    return /^[A-Za-z0-9+/]{32}\n$/.test(before)
      ? '; if a long value was wrapped, join this line to the previous one'
      : '';
  }

  /** Text from a web page can have U+00A0 after a colon, which only fails on a later line. */
  #nonBreakingSpaceHint(): string {
    const colon = this.#text.lastIndexOf(':\xa0', this.#offset);
    return colon < 0
      ? ''
      : `; line ${this.#lineAt(colon)} has a non-breaking space (U+00A0) after a colon`;
  }

  #rejectControlCharacters(): void {
    const found = controlCharacter.exec(this.#text.slice(0, this.#offset));
    if (found === null) return;
    const code = found[0].charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    const hint =
      found[0] === '\0'
        ? '; if the file is UTF-16, it needs a byte order mark, and must be UTF-16 throughout'
        : '';
    throw this.#error(found.index, `control characters are not allowed (U+${code})${hint}`);
  }

  #isDocumentMarker(offset: number): boolean {
    if (offset > 0 && this.#text[offset - 1] !== '\n') return false;
    documentMarker.lastIndex = offset;
    return documentMarker.test(this.#text);
  }

  /** Returns the end of the match of a sticky pattern that always matches. */
  #skip(pattern: RegExp, from: number): number {
    pattern.lastIndex = from;
    pattern.test(this.#text);
    return pattern.lastIndex;
  }

  #replace(start: number, end: number, replacement: string): void {
    this.#output += this.#text.slice(this.#copiedUntil, start) + replacement;
    this.#copiedUntil = end;
    this.#rewrites?.push({ inputEnd: end, outputEnd: this.#output.length });
  }

  #tabError(offset: number): YamlSyntaxError {
    return this.#error(offset, 'found a tab character where an indentation space is expected');
  }

  #error(offset: number, reason: string): YamlSyntaxError {
    const column = columnAt(this.#text, offset);
    return new YamlSyntaxError(this.#lineAt(offset), reason, { column });
  }

  #lineAt(offset: number): number {
    return new LineCounter(this.#text, this.#firstLine).lineAt(offset);
  }
}
