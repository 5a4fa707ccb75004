// User-supplied regular expressions, with Go's syntax and errors and linear-time matching (re2js).
// Compiled patterns are kept in a size-limited cache. A short pattern can cost thousands of steps
// per character, so both operations limit their work. `matches` steps re2js' DFA itself and charges
// each step to a MatchBudget. `find` needs positions, which only re2js' own search returns, so it
// limits the characters that the search may read.
import { createRequire } from 'node:module';
import type * as Re2js from 're2js';
import { patternSize, maxPatternSize } from './pattern-size.ts';

class ReadLimitError extends Error {}

/** The part of re2js' engine through which every search passes. */
interface Engine {
  executeEngine: (input: { charSequence: object }, ...rest: unknown[]) => unknown;
}

/**
 * Limits how many characters of `text` the searcher may read, until the returned function is
 * called. Finding all matches of `.*b|a` in a string of a's rescans to the end for each match, so
 * 100,000 characters would take minutes.
 */
function limitReads(searcher: Re2js.RE2JS, text: string, maxReads: number): () => void {
  let remainingReads = maxReads;
  const charCodeAt = (index: number): number => {
    if (--remainingReads < 0) throw new ReadLimitError();
    return text.charCodeAt(index);
  };
  // A subclass of String would make V8 slow down the string methods of the whole process.
  const countedText = Object.assign(new String(text), { charCodeAt });
  // re2js unwraps a String object that is passed to it, so the text is replaced further inside.
  const engine: Engine = searcher.re2();
  const { executeEngine } = engine;
  engine.executeEngine = (input, ...rest) => {
    input.charSequence = countedText;
    return executeEngine.call(engine, input, ...rest);
  };
  return () => {
    engine.executeEngine = executeEngine;
  };
}

export class PatternError extends Error {}

/** The work budget that all patterns share in one validation pass, in steps of about 5 ns. */
export class MatchBudget {
  remaining: number;

  /** The default lets two patterns scan every character of the largest object. */
  constructor(max = 12_000_000) {
    this.remaining = max;
  }
}

const stepsPerCharacter = 3;
/** The cost per NFA state of computing a new DFA transition. */
const stepsPerNfaState = 20;

/** A DFA state of re2js: the set of NFA states that the input so far has reached. */
interface State {
  readonly nfaStates: readonly number[];
  readonly isMatch: boolean;
  /** Transitions by character class. Null if not yet computed. */
  readonly next: readonly (State | null)[] | null;
}

/** The part of re2js' DFA that is used; its own declarations say `any`. */
interface Automaton {
  /** The number of character classes. Characters that the pattern treats alike share a class. */
  readonly numClasses: number;
  /** The total bytes for cached states. `memBudget` is the part that is still free. */
  readonly stateBudget: number;
  readonly memBudget: number;
  start(input: { context(index: number): number }, index: number): State | null;
  /** Returns null if the DFA's cache is full. */
  step(state: State, characterClass: number, rune: number, anchor: number): State | null;
  /** Empties the cache and returns a new copy of `state`. */
  resetCache(state: State): State | null;
  runeClass(rune: number): number;
}

/** The context flags at the start of the input: beginning of line and beginning of text. */
const startOfText = { context: () => 0b101 };
const endOfText = -1;
const maxAutomatonBytes = 1 << 20;
const bytesPerInstruction = 200;
/** The limit on characters read times program bytes in one `find`, which takes about 50 ms. */
const maxSearchCost = 1e9;
/** The limit on the number of matches, which takes about 50 ms. */
const maxMatches = 100_000;
/** The limit on characters read, including rereads, to find all matches. It takes about 50 ms. */
const maxReads = 500_000;

// Loaded lazily, because most servers never see a pattern. The type is the package's own.
let re2js: typeof Re2js | undefined;
const loadPackage = (): typeof Re2js =>
  (re2js ??= createRequire(import.meta.url)('re2js') as typeof Re2js);

export class GoPattern {
  readonly #set: Re2js.RE2Set;
  readonly #programBytes: number;
  readonly #text: string;
  #automaton: Automaton | undefined;
  /** Finds match positions, which is many times slower than the DFA. */
  #searcher: Re2js.RE2JS | undefined;

  /** Throws PatternError, worded as Go's `regexp.Compile`. */
  constructor(text: string) {
    const size = patternSize(text);
    if (size > maxPatternSize)
      throw new PatternError(`error parsing regexp: expression too large: \`${text}\``);
    this.#text = text;
    this.#programBytes = size * bytesPerInstruction;
    const { RE2Set, RE2JSSyntaxException } = loadPackage();
    this.#set = new RE2Set(RE2Set.UNANCHORED, 0, maxAutomatonBytes);
    try {
      this.#set.add(text);
    } catch (error) {
      if (!(error instanceof RE2JSSyntaxException)) throw error;
      // Go quotes no part of the pattern for a trailing backslash.
      const part = error.input ?? (error.error.startsWith('trailing') ? '' : text);
      throw new PatternError(`error parsing regexp: ${error.error}: \`${part}\``);
    }
  }

  get sizeBytes(): number {
    const automaton = this.#automaton;
    const used = automaton === undefined ? 0 : automaton.stateBudget - automaton.memBudget;
    return this.#programBytes + used;
  }

  /** Returns whether any substring matches, or undefined if the budget is exhausted. */
  matches(text: string, budget = new MatchBudget()): boolean | undefined {
    const automaton = this.#getAutomaton();
    let state = automaton.start(startOfText, 0);
    for (let index = 0; index < text.length;) {
      const rune = text.codePointAt(index) ?? 0;
      index += rune > 0xffff ? 2 : 1;
      const characterClass = automaton.runeClass(rune);
      budget.remaining -= stepsPerCharacter;
      state =
        state?.next?.[characterClass] ??
        computeTransition(automaton, state, characterClass, rune, budget);
      if (state === null || budget.remaining < 0) return undefined;
      if (state.isMatch) return true;
    }
    // The end of the text is one more transition, in the class after the last. `$` matches on it.
    state = computeTransition(automaton, state, automaton.numClasses, endOfText, budget);
    return state?.isMatch;
  }

  /** Returns up to `limit` matches in order, or undefined if the search exceeds its limits. */
  find(text: string, limit: number): readonly string[] | undefined {
    if (text.length * this.#programBytes > maxSearchCost) return undefined;
    const { RE2JS } = loadPackage();
    // The search for one match may read the whole text, and each character may start a match, so
    // finding all may take length² reads. Reads are counted only if that could exceed the limit.
    const isWorstCaseAffordable =
      limit === 1 || text.length ** 2 * this.#programBytes <= maxSearchCost;
    const readLimit = Math.min(maxReads, maxSearchCost / this.#programBytes);
    const searcher = (this.#searcher ??= RE2JS.compile(this.#text));
    const removeLimit = isWorstCaseAffordable ? undefined : limitReads(searcher, text, readLimit);
    const matcher = searcher.matcher(text);
    const matches: string[] = [];
    let previousEnd = -1;
    try {
      while (matches.length < limit && matcher.find()) {
        // Go's FindAllString ignores an empty match directly after another match.
        if (matcher.end() === previousEnd) continue;
        previousEnd = matcher.end();
        if (matches.length === maxMatches) return undefined;
        matches.push(matcher.group() ?? '');
      }
    } catch (error) {
      if (error instanceof ReadLimitError) return undefined;
      throw error;
    } finally {
      removeLimit?.();
    }
    return matches;
  }

  #getAutomaton(): Automaton {
    if (this.#automaton === undefined) {
      this.#set.compile();
      this.#automaton = this.#set.dfa; // Safe because re2js declares the DFA's members as `any`.
    }
    return this.#automaton;
  }
}

/** Computes a transition that is new or was evicted from the DFA's cache. */
function computeTransition(
  automaton: Automaton,
  from: State | null,
  characterClass: number,
  rune: number,
  budget: MatchBudget,
): State | null {
  if (from === null) return null;
  const { UNANCHORED } = loadPackage().RE2Set;
  budget.remaining -= stepsPerNfaState * (1 + from.nfaStates.length);
  const { memBudget } = automaton;
  const next = automaton.step(from, characterClass, rune, UNANCHORED);
  const isNewState = next === null || automaton.memBudget !== memBudget;
  // A new state has a table of all classes, and a pattern may have thousands.
  if (isNewState) budget.remaining -= automaton.numClasses;
  if (next !== null) return next;
  const restored = automaton.resetCache(from);
  return restored === null ? null : automaton.step(restored, characterClass, rune, UNANCHORED);
}

/** An LRU cache of compiled patterns, limited by size in bytes. */
export class PatternCache {
  readonly #maxBytes: number;
  readonly #patterns = new Map<string, { readonly pattern: GoPattern; bytes: number }>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get sizeBytes(): number {
    return this.#bytes;
  }

  /** Throws PatternError. */
  get(text: string): GoPattern {
    const known = this.#patterns.get(text);
    const entry = known ?? { pattern: new GoPattern(text), bytes: 0 };
    // Reinserting the entry moves it to the end of the Map, as the most recently used.
    this.#patterns.delete(text);
    this.#patterns.set(text, entry);
    // Automata grow as they are used.
    const bytes = entry.pattern.sizeBytes + text.length;
    this.#bytes += bytes - entry.bytes;
    entry.bytes = bytes;
    for (const [oldest, { bytes: held }] of this.#patterns) {
      if (this.#bytes <= this.#maxBytes || oldest === text) break;
      this.#patterns.delete(oldest);
      this.#bytes -= held;
    }
    return entry.pattern;
  }
}

const shared = new PatternCache(32 << 20);

/** Throws PatternError, worded as Go's `regexp.Compile`. */
export const goPattern = (text: string): GoPattern => shared.get(text);
