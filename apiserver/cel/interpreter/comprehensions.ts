// Compiles comprehensions. A list or map accumulator is mutated in place, which is safe because the
// expression cannot observe it before the loop ends.
import type { Result } from '../checker/declarations.js';
import type { Call, Expression, Loop } from '../parser/ast.js';
import { Entries, Items, keyText } from './collections.js';
import { listCost } from './costs.js';
import { Failure, noSuchOverload } from './error-value.js';
import { Keeping, look, Paused, type Frame, type LoopPlace } from './frame.js';
import type { Compiling, Run } from './compile-context.js';
import { Dictionary, List, type Value } from './values.js';

export function compileLoop(compiler: Compiling, loop: Loop): Run {
  const range = compiler.compile(loop.range);
  const start = compiler.compile(loop.start);
  return compiler.within([loop.accumulator], ([accumulator = 0]) => {
    const names = loop.second === undefined ? [loop.variable] : [loop.variable, loop.second];
    const firstPlace = compiler.places;
    const turn = compiler.within(names, (slots) => ({
      slots,
      condition: compiler.compile(loop.condition),
      step:
        growing(compiler, loop, accumulator) ?? stepping(compiler.compile(loop.step), accumulator),
    }));
    const places = { first: firstPlace, own: compiler.places++ };
    const result = compiler.compile(loop.result);
    const begin = (frame: Frame): Value | Failure => {
      const items = range(frame);
      if (!(items instanceof Failure)) frame.slots[accumulator] = turn.step.begin(start(frame));
      return items;
    };
    const goOn = compiler.isKeeping ? keeping(begin, turn, places) : quick(begin, turn);
    return (frame) => {
      const failure = goOn(frame);
      if (failure !== undefined) return failure;
      frame.slots[accumulator] = turn.step.end(frame.slots[accumulator] ?? null);
      return result(frame);
    };
  });
}

type Begin = (frame: Frame) => Value | Failure;
/** Runs a loop to its end. Returns an error if the loop could not start. */
type GoOn = (frame: Frame) => Failure | undefined;

const quick =
  (begin: Begin, turn: Turn): GoOn =>
  (frame) => {
    const items = begin(frame);
    return items instanceof Failure ? items : goOver(frame, items, turn);
  };

/**
 * Builds a loop that can pause. `nodeIds` holds the first node ID in the body, and the loop's own.
 */
function keeping(
  begin: Begin,
  { slots: [first = 0, second], condition, step }: Turn,
  places: { readonly first: number; readonly own: number },
): GoOn {
  const placeOf = (frame: Frame, loops: (LoopPlace | undefined)[]): LoopPlace | Failure => {
    const known = loops[places.own];
    if (known !== undefined) return known;
    const items = begin(frame);
    if (items instanceof Failure) return items;
    if (!(items instanceof List) && !(items instanceof Dictionary)) return noSuchOverload;
    const made = { items: pairsOf(items, second !== undefined), cost: frame.cost, isOver: false };
    return (loops[places.own] = { ...made, current: undefined });
  };
  return (frame) => {
    const kept = frame.keeping ?? new Keeping();
    const place = placeOf(frame, kept.loops);
    if (place instanceof Failure) return place;
    frame.cost = place.cost;
    while (!place.isOver) {
      if (place.current === undefined) {
        const next = place.items.next();
        if (next.done === true) break;
        kept.forget(places.first, places.own);
        place.current = next.value;
      }
      frame.slots[first] = place.current[0];
      if (second !== undefined) frame.slots[second] = place.current[1];
      place.isOver = condition(frame) !== true;
      if (!place.isOver) step.run(frame);
      place.current = undefined;
      place.cost = frame.cost;
      if (frame.isTired) throw new Paused();
    }
    return undefined;
  };
}

/** Yields the values of the loop variables for each iteration. */
function* pairsOf(
  items: List | Dictionary,
  isPaired: boolean,
): Generator<readonly [Result, Result]> {
  if (items instanceof List)
    for (let index = 0; index < items.size; index++) {
      const item = items.at(index) ?? null;
      yield isPaired ? [BigInt(index), item] : [item, null];
    }
  else for (const key of items.keys()) yield [key, isPaired ? (items.get(key) ?? null) : null];
}

interface Step {
  /** `begin` and `end` convert the accumulator to and from its representation during the loop. */
  readonly begin: (start: Result) => Result;
  readonly end: (value: Result) => Result;
  readonly run: (frame: Frame) => void;
}

interface Turn {
  readonly slots: readonly number[];
  readonly condition: Run;
  readonly step: Step;
}

const same = (value: Result): Result => value;

const stepping = (step: Run, accumulator: number): Step => ({
  begin: same,
  end: same,
  run: (frame) => {
    frame.slots[accumulator] = step(frame);
  },
});

function goOver(frame: Frame, items: Value, { slots, condition, step }: Turn): Failure | undefined {
  const [first = 0, second] = slots;
  const turn = (): boolean => {
    if (condition(frame) !== true) return false;
    step.run(frame);
    return true;
  };
  if (items instanceof List) {
    for (let index = 0; index < items.size; index++) {
      const item = items.at(index) ?? null;
      frame.slots[first] = second === undefined ? item : BigInt(index);
      if (second !== undefined) frame.slots[second] = item;
      if (!turn()) return undefined;
    }
    return undefined;
  }
  if (!(items instanceof Dictionary)) return noSuchOverload;
  for (const key of items.keys()) {
    frame.slots[first] = key;
    if (second !== undefined) frame.slots[second] = items.get(key) ?? null;
    if (!turn()) return undefined;
  }
  return undefined;
}

/**
 * Optimizes the steps `@result + [item]` and `cel.@mapInsert(@result, …)`, optionally behind a
 * condition, to mutate the accumulator in place.
 */
function growing(
  compiler: Compiling,
  { step, accumulator: name }: Loop,
  accumulator: number,
): Step | undefined {
  const isAccumulator = (part: Expression | undefined): boolean =>
    part?.type === 'identifier' && part.name === name;
  const [test, , unchanged] = step.type === 'call' && step.name === '_?_:_' ? step.args : [];
  // Safe because `test` is defined only if the step is a call.
  const grows = test === undefined ? step : (step as Call).args[1];
  if (test !== undefined && !isAccumulator(unchanged)) return undefined;
  if (grows?.type !== 'call' || !isAccumulator(grows.args[0]) || !name.startsWith('@'))
    return undefined;
  const grown = grownList(compiler, grows, accumulator) ?? grownMap(compiler, grows, accumulator);
  if (grown === undefined || test === undefined) return grown;
  const condition = compiler.compile(test);
  return {
    ...grown,
    run: (frame) => {
      const value = condition(frame);
      if (value === true) grown.run(frame);
      else if (value !== false && !(frame.slots[accumulator] instanceof Failure))
        frame.slots[accumulator] = value instanceof Failure ? value : noSuchOverload;
    },
  };
}

class GrowingList extends Items {
  declare readonly items: Value[];
}

function grownList(
  compiler: Compiling,
  { name, args }: Call,
  accumulator: number,
): Step | undefined {
  const [, list] = args;
  const [item, ...others] = list?.type === 'list' ? list.items : [];
  if (name !== '_+_' || item === undefined || others.length > 0) return undefined;
  const make = compiler.compile(item);
  return {
    begin: () => new GrowingList([]),
    end: same,
    run: (frame) => {
      const value = make(frame);
      // The cost of the accumulator variable, the list literal and the addition.
      frame.spend(1 + listCost + 1);
      const list = frame.slots[accumulator];
      if (!(list instanceof GrowingList)) return;
      if (value instanceof Failure) frame.slots[accumulator] = value;
      else list.items.push(value);
    },
  };
}

/** Collects map entries until the loop ends. */
class GrowingMap extends Entries {
  readonly made = new Map<string, readonly [Value, Value]>();
}

/** The work units charged per map insertion. */
const effortOfInserting = 10;

function grownMap(
  compiler: Compiling,
  { name, args }: Call,
  accumulator: number,
): Step | undefined {
  if (name !== 'cel.@mapInsert') return undefined;
  const parts = args.slice(1).map((part) => compiler.compile(part));
  const insert = (map: GrowingMap, key: Value, value: Value): Failure | undefined => {
    look(effortOfInserting);
    const text = keyText(key);
    if (text === undefined) return new Failure('unsupported key type');
    if (map.made.has(text))
      return new Failure(`insert failed: key ${text.replace('"', '')} already exists`);
    map.made.set(text, [key, value]);
    return undefined;
  };
  const insertAll = (map: GrowingMap, [first, second]: readonly Value[]): Failure | undefined => {
    if (first !== undefined && second !== undefined) return insert(map, first, second);
    if (!(first instanceof Dictionary)) return noSuchOverload;
    for (const key of first.keys()) {
      const value = first.get(key) ?? null;
      const failure = value instanceof Failure ? value : insert(map, key, value);
      if (failure) return failure;
    }
    return undefined;
  };
  return {
    begin: () => new GrowingMap(new Map()),
    end: (map) => (map instanceof GrowingMap ? new Entries(map.made) : map),
    run: (frame) => {
      const values = parts.map((part) => part(frame));
      frame.spend(2);
      const map = frame.slots[accumulator];
      if (!(map instanceof GrowingMap)) return;
      const failed = values.find((value) => value instanceof Failure);
      // Safe because no value is an error.
      const failure = failed ?? insertAll(map, values as Value[]);
      if (failure instanceof Failure) frame.slots[accumulator] = failure;
    },
  };
}
