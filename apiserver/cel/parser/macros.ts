// Expands CEL macros at parse time, mostly into comprehensions. The expansions match cel-go's,
// because costs and error messages depend on them.
import type { Call, Expression, Identifier, Comprehension, Select } from './ast.js';

/** An error in a macro call, positioned at the offending argument. */
export interface MacroIssue {
  readonly at: number;
  readonly message: string;
}

interface MacroCall {
  /** The offset given to generated nodes. */
  readonly at: number;
  readonly target: Expression | undefined;
  readonly args: readonly Expression[];
}

type Expand = (call: MacroCall, build: Builder) => Expression | MacroIssue;

interface Macro {
  readonly isMember: boolean;
  readonly argCounts: readonly number[];
  readonly expand: Expand;
}

export const accumulatorName = '@result';
const oldAccumulatorName = '__result__';
const unused = '#unused';

/** Creates AST nodes that share one source offset. */
class Builder {
  readonly #at: number;
  constructor(at: number) {
    this.#at = at;
  }

  literal(value: boolean | bigint): Expression {
    return { type: 'literal', at: this.#at, value };
  }

  name(name: string): Identifier {
    return { type: 'identifier', at: this.#at, name };
  }

  get accumulator(): Identifier {
    return this.name(accumulatorName);
  }

  call(name: string, ...args: readonly Expression[]): Call {
    return { type: 'call', at: this.#at, name, args };
  }

  member(target: Expression, name: string, ...args: readonly Expression[]): Call {
    return { type: 'call', at: this.#at, name, target, args };
  }

  list(...items: readonly Expression[]): Expression {
    return { type: 'list', at: this.#at, items, optional: new Set() };
  }

  map(): Expression {
    return { type: 'map', at: this.#at, entries: [] };
  }

  test(field: Select): Select {
    return { ...field, at: this.#at, isTest: true };
  }

  loop(fields: Omit<Comprehension, 'type' | 'at'>): Comprehension {
    return { type: 'loop', at: this.#at, ...fields };
  }

  /** Binds `name` to `value` within `result`, using a comprehension with no iterations. */
  bind(name: string, value: Expression, result: Expression): Comprehension {
    return this.loop({
      variable: unused,
      second: undefined,
      range: this.list(),
      accumulator: name,
      start: value,
      condition: this.literal(false),
      step: this.name(name),
      result,
    });
  }

  conditional(condition: Expression, whenTrue: Expression, whenFalse: Expression): Call {
    return this.call('_?_:_', condition, whenTrue, whenFalse);
  }
}

const has: Expand = ({ args: [field] }, build) =>
  field?.type === 'select' && !field.isTest
    ? build.test(field)
    : { at: field?.at ?? 0, message: 'invalid argument to has() macro' };

interface Variables {
  readonly variable: string;
  readonly second: string | undefined;
}

/** Validates and returns the names of a comprehension's iteration variables. */
function variablesOf(
  args: readonly Expression[],
  invalidNameMessage: string,
): Variables | MacroIssue {
  const names: string[] = [];
  for (const arg of args) {
    if (arg.type !== 'identifier' || arg.name.startsWith('.'))
      return { at: arg.at, message: invalidNameMessage };
    if (arg.name === accumulatorName || arg.name === oldAccumulatorName)
      return { at: arg.at, message: 'iteration variable overwrites accumulator variable' };
    if (names.includes(arg.name))
      return { at: arg.at, message: `duplicate variable name: ${arg.name}` };
    names.push(arg.name);
  }
  const [variable = '', second] = names;
  return { variable, second };
}

type Folded = Pick<Comprehension, 'start' | 'condition' | 'step' | 'result'>;

/** Builds a comprehension's body from the arguments that follow its variables. */
type Fold = (build: Builder, rest: readonly Expression[], names: Variables) => Folded;

const noIdentifier = 'argument is not an identifier';
const loop =
  (variables: 1 | 2, fold: Fold, invalidNameMessage = 'argument must be a simple name'): Expand =>
  ({ target, args }, build) => {
    const names = variablesOf(args.slice(0, variables), invalidNameMessage);
    // Safe because comprehension macros always have a target.
    if ('message' in names || target === undefined) return names as MacroIssue;
    const folded = fold(build, args.slice(variables), names);
    return build.loop({ ...names, range: target, accumulator: accumulatorName, ...folded });
  };

const isTrue = (build: Builder): Expression => build.literal(true);

/** Builds a comprehension that collects items. With two arguments, the first is a filter. */
const collecting = (
  build: Builder,
  [first, second]: readonly Expression[],
  start: Expression,
  add: (item: Expression) => Expression,
): Folded => {
  const item = second ?? first ?? start;
  const step =
    second === undefined || first === undefined
      ? add(item)
      : build.conditional(first, add(item), build.accumulator);
  return { start, condition: isTrue(build), step, result: build.accumulator };
};

const appending =
  (build: Builder) =>
  (item: Expression): Expression =>
    build.call('_+_', build.accumulator, build.list(item));

const all = (build: Builder, [test]: readonly Expression[]): Folded => ({
  start: build.literal(true),
  condition: build.call('@not_strictly_false', build.accumulator),
  step: build.call('_&&_', build.accumulator, test ?? build.accumulator),
  result: build.accumulator,
});

const exists = (build: Builder, [test]: readonly Expression[]): Folded => ({
  start: build.literal(false),
  condition: build.call('@not_strictly_false', build.call('!_', build.accumulator)),
  step: build.call('_||_', build.accumulator, test ?? build.accumulator),
  result: build.accumulator,
});

const existsOne = (build: Builder, [test]: readonly Expression[]): Folded => ({
  start: build.literal(0n),
  condition: isTrue(build),
  step: build.conditional(
    test ?? build.accumulator,
    build.call('_+_', build.accumulator, build.literal(1n)),
    build.accumulator,
  ),
  result: build.call('_==_', build.accumulator, build.literal(1n)),
});

const map = (build: Builder, rest: readonly Expression[]): Folded =>
  collecting(build, rest, build.list(), appending(build));

const filter = (build: Builder, [test]: readonly Expression[], { variable }: Variables): Folded =>
  collecting(build, [test ?? isTrue(build), build.name(variable)], build.list(), appending(build));

const transformMap = (
  build: Builder,
  rest: readonly Expression[],
  { variable }: Variables,
): Folded =>
  collecting(build, rest, build.map(), (value) =>
    build.call('cel.@mapInsert', build.accumulator, build.name(variable), value),
  );

const transformMapEntry = (build: Builder, rest: readonly Expression[]): Folded =>
  collecting(build, rest, build.map(), (entry) =>
    build.call('cel.@mapInsert', build.accumulator, entry),
  );

/** Expands `target.optMap(v, f)` and `optFlatMap`, which evaluate `f` only if there is a value. */
const optionalMacro =
  (wrap: (build: Builder, value: Expression) => Expression): Expand =>
  ({ target, args: [name, value] }, build) => {
    if (target === undefined || name?.type !== 'identifier' || value === undefined)
      return { at: name?.at ?? 0, message: 'optMap() variable name must be a simple identifier' };
    const bound = build.bind(name.name, build.member(target, 'value'), value);
    return build.conditional(
      build.member(target, 'hasValue'),
      wrap(build, bound),
      build.call('optional.none'),
    );
  };

const unsortableNodeTypes = ['literal', 'map', 'object'];

/** Expands `list.sortBy(x, key)` to a sort by a separately computed list of keys. */
const sortBy: Expand = ({ target, args: [name, key] }, build) => {
  if (target !== undefined && unsortableNodeTypes.includes(target.type))
    return {
      at: target.at,
      message:
        'sortBy can only be applied to a list, identifier, comprehension, call or select expression',
    };
  const names = variablesOf(name === undefined ? [] : [name], noIdentifier);
  // Safe because `sortBy` always has a target and a key.
  if ('message' in names || target === undefined || key === undefined) return names as MacroIssue;
  const sorted = build.name('@__sortBy_input__');
  const accumulator = accumulatorName;
  const keys = build.loop({ ...names, range: sorted, accumulator, ...map(build, [key]) });
  return build.bind(sorted.name, target, build.member(sorted, '@sortByAssociatedKeys', keys));
};

const member = (argCounts: readonly number[], expand: Expand): Macro => ({
  isMember: true,
  argCounts,
  expand,
});

const macros: ReadonlyMap<string, readonly Macro[]> = new Map([
  ['has', [{ isMember: false, argCounts: [1], expand: has }]],
  ['all', [member([2], loop(1, all)), member([3], loop(2, all))]],
  ['exists', [member([2], loop(1, exists)), member([3], loop(2, exists))]],
  ['exists_one', [member([2], loop(1, existsOne)), member([3], loop(2, existsOne))]],
  ['existsOne', [member([2], loop(1, existsOne)), member([3], loop(2, existsOne))]],
  ['map', [member([2, 3], loop(1, map, noIdentifier))]],
  ['filter', [member([2], loop(1, filter, noIdentifier))]],
  ['sortBy', [member([2], sortBy)]],
  ['transformList', [member([3, 4], loop(2, map))]],
  ['transformMap', [member([3, 4], loop(2, transformMap))]],
  ['transformMapEntry', [member([3, 4], loop(2, transformMapEntry))]],
  [
    'optMap',
    [
      member(
        [2],
        optionalMacro((build, value) => build.call('optional.of', value)),
      ),
    ],
  ],
  [
    'optFlatMap',
    [
      member(
        [2],
        optionalMacro((_build, value) => value),
      ),
    ],
  ],
]);

/** Returns the expansion or an error, or undefined if the call is not a macro. */
export function expandMacro(call: Call): Expression | MacroIssue | undefined {
  const { name, target, args, at } = call;
  const found = macros
    .get(name)
    ?.find(
      ({ isMember, argCounts }) =>
        isMember === (target !== undefined) && argCounts.includes(args.length),
    );
  return found?.expand({ at, target, args }, new Builder(at));
}
