// Compiles comprehensions. A list or map accumulator is mutated in place, which is safe because the
// expression cannot observe it before the loop ends.
import type { CelResult } from '../checker/declarations.ts';
import type { Call, Expression, Comprehension } from '../parser/ast.ts';
import { EntryMap, ArrayList, canonicalMapKey } from './collections.ts';
import { listCost } from './costs.ts';
import { CelError, noSuchOverload, CelMap, CelList, type CelValue } from './values.ts';
import { ResumeState, chargeTraversal, Paused, type Frame, type LoopState } from './frame.ts';
import type { CompileContext, Evaluator } from './compile-context.ts';

export function compileLoop(compiler: CompileContext, loop: Comprehension): Evaluator {
  const range = compiler.compile(loop.range);
  const start = compiler.compile(loop.start);
  return compiler.withSlots([loop.accumulator], ([accumulator = 0]) => {
    const names = loop.second === undefined ? [loop.variable] : [loop.variable, loop.second];
    const firstNodeId = compiler.nextNodeId;
    const iteration = compiler.withSlots(names, (slots) => ({
      slots,
      condition: compiler.compile(loop.condition),
      step:
        compileInPlaceStep(compiler, loop, accumulator) ??
        assigningStep(compiler.compile(loop.step), accumulator),
    }));
    const nodeIds = { first: firstNodeId, loop: compiler.nextNodeId++ };
    const result = compiler.compile(loop.result);
    const begin = (frame: Frame): CelValue | CelError => {
      const items = range(frame);
      if (!(items instanceof CelError))
        frame.slots[accumulator] = iteration.step.begin(start(frame));
      return items;
    };
    const runLoop = compiler.isResumable
      ? resumableLoop(begin, iteration, nodeIds)
      : fastLoop(begin, iteration);
    return (frame) => {
      const failure = runLoop(frame);
      if (failure !== undefined) return failure;
      frame.slots[accumulator] = iteration.step.end(frame.slots[accumulator] ?? null);
      return result(frame);
    };
  });
}

type Begin = (frame: Frame) => CelValue | CelError;
/** Runs a loop to its end. Returns an error if the loop could not start. */
type LoopRunner = (frame: Frame) => CelError | undefined;

const fastLoop =
  (begin: Begin, iteration: LoopBody): LoopRunner =>
  (frame) => {
    const items = begin(frame);
    return items instanceof CelError ? items : iterate(frame, items, iteration);
  };

/**
 * Builds a loop that can pause. `nodeIds` holds the first node ID in the body, and the loop's own.
 */
function resumableLoop(
  begin: Begin,
  { slots: [first = 0, second], condition, step }: LoopBody,
  nodeIds: { readonly first: number; readonly loop: number },
): LoopRunner {
  const getLoopState = (frame: Frame, loops: (LoopState | undefined)[]): LoopState | CelError => {
    const saved = loops[nodeIds.loop];
    if (saved !== undefined) return saved;
    const items = begin(frame);
    if (items instanceof CelError) return items;
    if (!(items instanceof CelList) && !(items instanceof CelMap)) return noSuchOverload;
    const initial = {
      items: pairsOf(items, second !== undefined),
      cost: frame.cost,
      isDone: false,
    };
    return (loops[nodeIds.loop] = { ...initial, current: undefined });
  };
  return (frame) => {
    const resumeState = frame.resumeState ?? new ResumeState();
    const state = getLoopState(frame, resumeState.loops);
    if (state instanceof CelError) return state;
    // A resumed evaluation starts again from the root, so the loop restores the cost that it had
    // reached.
    frame.cost = state.cost;
    while (!state.isDone) {
      if (state.current === undefined) {
        const next = state.items.next();
        if (next.done === true) break;
        resumeState.clear(nodeIds.first, nodeIds.loop);
        state.current = next.value;
      }
      frame.slots[first] = state.current[0];
      if (second !== undefined) frame.slots[second] = state.current[1];
      state.isDone = condition(frame) !== true;
      if (!state.isDone) step.run(frame);
      state.current = undefined;
      state.cost = frame.cost;
      if (frame.shouldYield) throw new Paused();
    }
    return undefined;
  };
}

/** Yields the values of the loop variables for each iteration. */
function* pairsOf(
  items: CelList | CelMap,
  isPaired: boolean,
): Generator<readonly [CelResult, CelResult]> {
  if (items instanceof CelList)
    for (let index = 0; index < items.size; index++) {
      const item = items.at(index) ?? null;
      yield isPaired ? [BigInt(index), item] : [item, null];
    }
  else for (const key of items.keys()) yield [key, isPaired ? (items.get(key) ?? null) : null];
}

interface Step {
  /** `begin` and `end` convert the accumulator to and from its representation during the loop. */
  readonly begin: (start: CelResult) => CelResult;
  readonly end: (value: CelResult) => CelResult;
  readonly run: (frame: Frame) => void;
}

interface LoopBody {
  readonly slots: readonly number[];
  readonly condition: Evaluator;
  readonly step: Step;
}

const identity = (value: CelResult): CelResult => value;

const assigningStep = (step: Evaluator, accumulator: number): Step => ({
  begin: identity,
  end: identity,
  run: (frame) => {
    frame.slots[accumulator] = step(frame);
  },
});

function iterate(
  frame: Frame,
  items: CelValue,
  { slots, condition, step }: LoopBody,
): CelError | undefined {
  const [first = 0, second] = slots;
  const iteration = (): boolean => {
    if (condition(frame) !== true) return false;
    step.run(frame);
    return true;
  };
  if (items instanceof CelList) {
    for (let index = 0; index < items.size; index++) {
      const item = items.at(index) ?? null;
      frame.slots[first] = second === undefined ? item : BigInt(index);
      if (second !== undefined) frame.slots[second] = item;
      if (!iteration()) return undefined;
    }
    return undefined;
  }
  if (!(items instanceof CelMap)) return noSuchOverload;
  for (const key of items.keys()) {
    frame.slots[first] = key;
    if (second !== undefined) frame.slots[second] = items.get(key) ?? null;
    if (!iteration()) return undefined;
  }
  return undefined;
}

/**
 * Optimizes the steps `@result + [item]` and `cel.@mapInsert(@result, …)`, optionally behind a
 * condition, to mutate the accumulator in place.
 */
function compileInPlaceStep(
  compiler: CompileContext,
  { step, accumulator: name }: Comprehension,
  accumulator: number,
): Step | undefined {
  const isAccumulator = (operand: Expression | undefined): boolean =>
    operand?.type === 'identifier' && operand.name === name;
  // A step with a filter has the form `test ? update : @result`.
  const [test, , unchanged] = step.type === 'call' && step.name === '_?_:_' ? step.args : [];
  // Safe because `test` is defined only if the step is a call.
  const update = test === undefined ? step : (step as Call).args[1];
  if (test !== undefined && !isAccumulator(unchanged)) return undefined;
  // Only a macro can name an accumulator `@…`, so the user's expression cannot read it.
  if (update?.type !== 'call' || !isAccumulator(update.args[0]) || !name.startsWith('@'))
    return undefined;
  const inPlace =
    compileListAppend(compiler, update, accumulator) ??
    compileMapInsert(compiler, update, accumulator);
  if (inPlace === undefined || test === undefined) return inPlace;
  const condition = compiler.compile(test);
  return {
    ...inPlace,
    run: (frame) => {
      const value = condition(frame);
      if (value === true) inPlace.run(frame);
      else if (value !== false && !(frame.slots[accumulator] instanceof CelError))
        frame.slots[accumulator] = value instanceof CelError ? value : noSuchOverload;
    },
  };
}

class ListAccumulator extends ArrayList {
  declare readonly items: CelValue[];
}

function compileListAppend(
  compiler: CompileContext,
  { name, args }: Call,
  accumulator: number,
): Step | undefined {
  const [, list] = args;
  const [item, ...others] = list?.type === 'list' ? list.items : [];
  if (name !== '_+_' || item === undefined || others.length > 0) return undefined;
  const evaluateItem = compiler.compile(item);
  return {
    begin: () => new ListAccumulator([]),
    end: identity,
    run: (frame) => {
      const value = evaluateItem(frame);
      // The cost of the accumulator variable, the list literal and the addition.
      frame.spend(1 + listCost + 1);
      const list = frame.slots[accumulator];
      if (!(list instanceof ListAccumulator)) return;
      if (value instanceof CelError) frame.slots[accumulator] = value;
      else list.items.push(value);
    },
  };
}

/** Collects map entries until the loop ends. */
class MapAccumulator extends EntryMap {
  readonly entries = new Map<string, readonly [CelValue, CelValue]>();
}

/** The work units charged per map insertion. */
const workUnitsPerInsert = 10;

function compileMapInsert(
  compiler: CompileContext,
  { name, args }: Call,
  accumulator: number,
): Step | undefined {
  if (name !== 'cel.@mapInsert') return undefined;
  const operands = args.slice(1).map((operand) => compiler.compile(operand));
  const insert = (map: MapAccumulator, key: CelValue, value: CelValue): CelError | undefined => {
    chargeTraversal(workUnitsPerInsert);
    const canonicalKey = canonicalMapKey(key);
    if (canonicalKey === undefined) return new CelError('unsupported key type');
    if (map.entries.has(canonicalKey))
      return new CelError(`insert failed: key ${canonicalKey.replace('"', '')} already exists`);
    map.entries.set(canonicalKey, [key, value]);
    return undefined;
  };
  const insertAll = (
    map: MapAccumulator,
    [first, second]: readonly CelValue[],
  ): CelError | undefined => {
    if (first !== undefined && second !== undefined) return insert(map, first, second);
    if (!(first instanceof CelMap)) return noSuchOverload;
    for (const key of first.keys()) {
      const value = first.get(key) ?? null;
      const failure = value instanceof CelError ? value : insert(map, key, value);
      if (failure) return failure;
    }
    return undefined;
  };
  return {
    begin: () => new MapAccumulator(new Map()),
    end: (map) => (map instanceof MapAccumulator ? new EntryMap(map.entries) : map),
    run: (frame) => {
      const values = operands.map((operand) => operand(frame));
      frame.spend(2);
      const map = frame.slots[accumulator];
      if (!(map instanceof MapAccumulator)) return;
      const failed = values.find((value) => value instanceof CelError);
      // Safe because no value is an error.
      const failure = failed ?? insertAll(map, values as CelValue[]);
      if (failure instanceof CelError) frame.slots[accumulator] = failure;
    },
  };
}
