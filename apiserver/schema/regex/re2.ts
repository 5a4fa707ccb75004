// Users' regular expressions: Go's syntax and error texts, matched in linear time (package re2js). Compiled once and
// kept within a limit of bytes. The automaton is stepped here, not by the package, because one pattern of a few bytes
// can cost thousands of steps for each character: a walk over one object has so many and no more (MatchSteps).
import { createRequire } from 'node:module';
import type * as Re2js from 're2js';
import { CountedText, ReadTooOften } from './read-limited-string.js';
import { patternSize, patternSizeMax } from './pattern-size.js';

export class PatternError extends Error {}

/** What the patterns of one walk may cost together, in steps of some 5 ns. */
export class MatchSteps {
  left: number;

  /** Each character of the largest object may meet two patterns. */
  constructor(max = 12_000_000) {
    this.left = max;
  }
}

const stepsOfCharacter = 3;
/** For each place in a pattern, where the text leads to a set of places it has not led to before. */
const stepsOfPlace = 20;

/** A state of re2js' automaton: the places in the pattern that the text so far has led to. */
interface State {
  readonly nfaStates: readonly number[];
  readonly isMatch: boolean;
  /** By class of character; null where nobody has been yet. */
  readonly next: readonly (State | null)[] | null;
}

/** The part of re2js' DFA that is used; its own declarations say `any`. */
interface Automaton {
  readonly numClasses: number;
  readonly stateBudget: number;
  readonly memBudget: number;
  start(input: { context(at: number): number }, at: number): State | null;
  /** Null: its memory is full. */
  step(state: State, characterClass: number, rune: number, anchor: number): State | null;
  resetCache(state: State): State | null;
  runeClass(rune: number): number;
}

/** Of empty texts and of the first character: begins a line, begins the text. */
const beginning = { context: () => 0b101 };
const endOfText = -1;
const automatonBytesMax = 1 << 20;
const bytesOfPlace = 200;
/** Characters of a text times bytes of a pattern: some 50 ms. */
const searchedMax = 1e9;
/** Each takes as long as a few values that an expression looks at: some 50 ms together. */
const foundMax = 100_000;
/** Characters that are read to find them all, again and again: some 50 ms. */
const readMax = 500_000;

// Loaded with the first pattern: most servers never see one. Typed by the package's own declarations.
let loaded: typeof Re2js | undefined;
const loadPackage = (): typeof Re2js =>
  (loaded ??= createRequire(import.meta.url)('re2js') as typeof Re2js);

export class GoPattern {
  readonly #set: Re2js.RE2Set;
  readonly #programBytes: number;
  readonly #text: string;
  #automaton: Automaton | undefined;
  /** Tells where a match is, at many times the cost. */
  #searcher: Re2js.RE2JS | undefined;

  /** Throws PatternError, worded as Go's `regexp.Compile`. */
  constructor(text: string) {
    const size = patternSize(text);
    if (size > patternSizeMax)
      throw new PatternError(`error parsing regexp: expression too large: \`${text}\``);
    this.#text = text;
    this.#programBytes = size * bytesOfPlace;
    const { RE2Set, RE2JSSyntaxException } = loadPackage();
    this.#set = new RE2Set(RE2Set.UNANCHORED, 0, automatonBytesMax);
    try {
      this.#set.add(text);
    } catch (error) {
      if (!(error instanceof RE2JSSyntaxException)) throw error;
      const part = error.input ?? (error.error.startsWith('trailing') ? '' : text);
      throw new PatternError(`error parsing regexp: ${error.error}: \`${part}\``);
    }
  }

  get sizeBytes(): number {
    const automaton = this.#automaton;
    const used = automaton === undefined ? 0 : automaton.stateBudget - automaton.memBudget;
    return this.#programBytes + used;
  }

  /** Whether some part of the text matches; undefined when the steps ran out first. */
  matches(text: string, steps = new MatchSteps()): boolean | undefined {
    const automaton = this.#start();
    let state = automaton.start(beginning, 0);
    for (let at = 0; at < text.length;) {
      const rune = text.codePointAt(at) ?? 0;
      at += rune > 0xffff ? 2 : 1;
      const characterClass = automaton.runeClass(rune);
      steps.left -= stepsOfCharacter;
      state =
        state?.next?.[characterClass] ?? follow(automaton, state, characterClass, rune, steps);
      if (state === null || steps.left < 0) return undefined;
      if (state.isMatch) return true;
    }
    state = follow(automaton, state, automaton.numClasses, endOfText, steps);
    return state?.isMatch;
  }

  /** What matches, from left to right, up to `limit` of them; undefined: the text is too long for this pattern, or holds too many. */
  find(text: string, limit: number): readonly string[] | undefined {
    if (text.length * this.#programBytes > searchedMax) return undefined;
    const { RE2JS } = loadPackage();
    const isShort = limit === 1 || text.length ** 2 * this.#programBytes <= searchedMax;
    const readAgainMax = Math.min(readMax, searchedMax / this.#programBytes);
    // as: the package takes both.
    const input = isShort ? text : (new CountedText(text, readAgainMax) as unknown as string);
    const matcher = (this.#searcher ??= RE2JS.compile(this.#text)).matcher(input);
    const found: string[] = [];
    try {
      while (found.length < limit && matcher.find()) {
        if (found.length === foundMax) return undefined;
        found.push(matcher.group() ?? '');
      }
    } catch (error) {
      if (error instanceof ReadTooOften) return undefined;
      throw error;
    }
    return found;
  }

  #start(): Automaton {
    if (this.#automaton === undefined) {
      this.#set.compile();
      this.#automaton = this.#set.dfa; // as: declared as `any` in its parts
    }
    return this.#automaton;
  }
}

/** A way that is new, or forgotten as the automaton's memory was full. */
function follow(
  automaton: Automaton,
  from: State | null,
  characterClass: number,
  rune: number,
  steps: MatchSteps,
): State | null {
  if (from === null) return null;
  const { UNANCHORED } = loadPackage().RE2Set;
  steps.left -= stepsOfPlace * (1 + from.nfaStates.length);
  const { memBudget } = automaton;
  const next = automaton.step(from, characterClass, rune, UNANCHORED);
  // A new state has a table of all classes, and a pattern may have thousands.
  if (next === null || automaton.memBudget !== memBudget) steps.left -= automaton.numClasses;
  if (next !== null) return next;
  const kept = automaton.resetCache(from);
  return kept === null ? null : automaton.step(kept, characterClass, rune, UNANCHORED);
}

/** Compiled patterns by text, the one used last at the end. */
export class PatternCache {
  readonly #bytesMax: number;
  readonly #patterns = new Map<string, { readonly pattern: GoPattern; bytes: number }>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get sizeBytes(): number {
    return this.#bytes;
  }

  /** Throws PatternError. */
  get(text: string): GoPattern {
    const known = this.#patterns.get(text);
    const entry = known ?? { pattern: new GoPattern(text), bytes: 0 };
    this.#patterns.delete(text);
    this.#patterns.set(text, entry);
    // Automata grow as they are used.
    const bytes = entry.pattern.sizeBytes + text.length;
    this.#bytes += bytes - entry.bytes;
    entry.bytes = bytes;
    for (const [oldest, { bytes: held }] of this.#patterns) {
      if (this.#bytes <= this.#bytesMax || oldest === text) break;
      this.#patterns.delete(oldest);
      this.#bytes -= held;
    }
    return entry.pattern;
  }
}

const shared = new PatternCache(32 << 20);

/** Throws PatternError, worded as Go's `regexp.Compile`. */
export const goPattern = (text: string): GoPattern => shared.get(text);
