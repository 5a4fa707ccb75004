// Expands CEL macros at parse time, mostly into comprehensions. The expansions match cel-go's,
// because costs and error messages depend on them.
import type { Call, Expression, Identifier, Comprehension, Select } from './ast.ts';

/** An error in a macro call, positioned at the offending argument. */
export interface MacroIssue {
  readonly offset: number;
  readonly message: string;
}

interface MacroCall {
  /** The offset given to generated nodes. */
  readonly offset: number;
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
  readonly #offset: number;
  constructor(offset: number) {
    this.#offset = offset;
  }

  literal(value: boolean | bigint): Expression {
    return { type: 'literal', offset: this.#offset, value };
  }

  name(name: string): Identifier {
    return { type: 'identifier', offset: this.#offset, name };
  }

  get accumulator(): Identifier {
    return this.name(accumulatorName);
  }

  call(name: string, ...args: readonly Expression[]): Call {
    return { type: 'call', offset: this.#offset, name, args };
  }

  member(target: Expression, name: string, ...args: readonly Expression[]): Call {
    return { type: 'call', offset: this.#offset, name, target, args };
  }

  list(...items: readonly Expression[]): Expression {
    return { type: 'list', offset: this.#offset, items, optional: new Set() };
  }

  map(): Expression {
    return { type: 'map', offset: this.#offset, entries: [] };
  }

  test(field: Select): Select {
    return { ...field, offset: this.#offset, isTest: true };
  }

  loop(fields: Omit<Comprehension, 'type' | 'offset'>): Comprehension {
    return { type: 'loop', offset: this.#offset, ...fields };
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
    : { offset: field?.offset ?? 0, message: 'invalid argument to has() macro' };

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
      return { offset: arg.offset, message: invalidNameMessage };
    if (arg.name === accumulatorName || arg.name === oldAccumulatorName)
      return { offset: arg.offset, message: 'iteration variable overwrites accumulator variable' };
    if (names.includes(arg.name))
      return { offset: arg.offset, message: `duplicate variable name: ${arg.name}` };
    names.push(arg.name);
  }
  const [variable = '', second] = names;
  return { variable, second };
}

type FoldClauses = Pick<Comprehension, 'start' | 'condition' | 'step' | 'result'>;

/** Builds a comprehension's body from the arguments that follow its variables. */
type BuildFoldClauses = (
  build: Builder,
  bodyArgs: readonly Expression[],
  names: Variables,
) => FoldClauses;

const notIdentifierMessage = 'argument is not an identifier';
const loopMacro =
  (
    variables: 1 | 2,
    buildClauses: BuildFoldClauses,
    invalidNameMessage = 'argument must be a simple name',
  ): Expand =>
  ({ target, args }, build) => {
    const names = variablesOf(args.slice(0, variables), invalidNameMessage);
    // Safe because comprehension macros always have a target.
    if ('message' in names || target === undefined) return names as MacroIssue;
    const parts = buildClauses(build, args.slice(variables), names);
    return build.loop({ ...names, range: target, accumulator: accumulatorName, ...parts });
  };

/** Builds a comprehension that collects items. With two arguments, the first is a filter. */
const collectInto = (
  build: Builder,
  [first, second]: readonly Expression[],
  start: Expression,
  add: (item: Expression) => Expression,
): FoldClauses => {
  const item = second ?? first ?? start;
  const step =
    second === undefined || first === undefined
      ? add(item)
      : build.conditional(first, add(item), build.accumulator);
  return { start, condition: build.literal(true), step, result: build.accumulator };
};

const appending =
  (build: Builder) =>
  (item: Expression): Expression =>
    build.call('_+_', build.accumulator, build.list(item));

const all = (build: Builder, [test]: readonly Expression[]): FoldClauses => ({
  start: build.literal(true),
  condition: build.call('@not_strictly_false', build.accumulator),
  step: build.call('_&&_', build.accumulator, test ?? build.accumulator),
  result: build.accumulator,
});

const exists = (build: Builder, [test]: readonly Expression[]): FoldClauses => ({
  start: build.literal(false),
  condition: build.call('@not_strictly_false', build.call('!_', build.accumulator)),
  step: build.call('_||_', build.accumulator, test ?? build.accumulator),
  result: build.accumulator,
});

const existsOne = (build: Builder, [test]: readonly Expression[]): FoldClauses => ({
  start: build.literal(0n),
  condition: build.literal(true),
  step: build.conditional(
    test ?? build.accumulator,
    build.call('_+_', build.accumulator, build.literal(1n)),
    build.accumulator,
  ),
  result: build.call('_==_', build.accumulator, build.literal(1n)),
});

const map = (build: Builder, bodyArgs: readonly Expression[]): FoldClauses =>
  collectInto(build, bodyArgs, build.list(), appending(build));

const filter = (
  build: Builder,
  [test]: readonly Expression[],
  { variable }: Variables,
): FoldClauses =>
  collectInto(
    build,
    [test ?? build.literal(true), build.name(variable)],
    build.list(),
    appending(build),
  );

const transformMap = (
  build: Builder,
  bodyArgs: readonly Expression[],
  { variable }: Variables,
): FoldClauses =>
  collectInto(build, bodyArgs, build.map(), (value) =>
    build.call('cel.@mapInsert', build.accumulator, build.name(variable), value),
  );

const transformMapEntry = (build: Builder, bodyArgs: readonly Expression[]): FoldClauses =>
  collectInto(build, bodyArgs, build.map(), (entry) =>
    build.call('cel.@mapInsert', build.accumulator, entry),
  );

/** Expands `target.optMap(v, f)` and `optFlatMap`, which evaluate `f` only if there is a value. */
const optionalMacro =
  (wrap: (build: Builder, value: Expression) => Expression): Expand =>
  ({ target, args: [name, value] }, build) => {
    if (target === undefined || name?.type !== 'identifier' || value === undefined)
      return {
        offset: name?.offset ?? 0,
        message: 'optMap() variable name must be a simple identifier',
      };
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
      offset: target.offset,
      message:
        'sortBy can only be applied to a list, identifier, comprehension, call or select expression',
    };
  const names = variablesOf(name === undefined ? [] : [name], notIdentifierMessage);
  // Safe because `sortBy` always has a target and a key.
  if ('message' in names || target === undefined || key === undefined) return names as MacroIssue;
  const sorted = build.name('@__sortBy_input__');
  const accumulator = accumulatorName;
  const keys = build.loop({ ...names, range: sorted, accumulator, ...map(build, [key]) });
  return build.bind(sorted.name, target, build.member(sorted, '@sortByAssociatedKeys', keys));
};

const memberMacro = (argCounts: readonly number[], expand: Expand): Macro => ({
  isMember: true,
  argCounts,
  expand,
});

const macros: ReadonlyMap<string, readonly Macro[]> = new Map([
  ['has', [{ isMember: false, argCounts: [1], expand: has }]],
  ['all', [memberMacro([2], loopMacro(1, all)), memberMacro([3], loopMacro(2, all))]],
  ['exists', [memberMacro([2], loopMacro(1, exists)), memberMacro([3], loopMacro(2, exists))]],
  [
    'exists_one',
    [memberMacro([2], loopMacro(1, existsOne)), memberMacro([3], loopMacro(2, existsOne))],
  ],
  [
    'existsOne',
    [memberMacro([2], loopMacro(1, existsOne)), memberMacro([3], loopMacro(2, existsOne))],
  ],
  ['map', [memberMacro([2, 3], loopMacro(1, map, notIdentifierMessage))]],
  ['filter', [memberMacro([2], loopMacro(1, filter, notIdentifierMessage))]],
  ['sortBy', [memberMacro([2], sortBy)]],
  ['transformList', [memberMacro([3, 4], loopMacro(2, map))]],
  ['transformMap', [memberMacro([3, 4], loopMacro(2, transformMap))]],
  ['transformMapEntry', [memberMacro([3, 4], loopMacro(2, transformMapEntry))]],
  [
    'optMap',
    [
      memberMacro(
        [2],
        optionalMacro((build, value) => build.call('optional.of', value)),
      ),
    ],
  ],
  [
    'optFlatMap',
    [
      memberMacro(
        [2],
        optionalMacro((_build, value) => value),
      ),
    ],
  ],
]);

export interface MacroOptions {
  readonly allowsBindings?: boolean;
}

/** Expands `cel.bind(name, value, result)`. Returns undefined for any other call. */
function expandBinding({ name, target, args, offset }: Call): Expression | MacroIssue | undefined {
  if (name !== 'bind' || target?.type !== 'identifier' || target.name !== 'cel') return undefined;
  const [variable, value, result, extra] = args;
  if (!variable || !value || !result || extra) return undefined;
  if (variable.type === 'identifier') return new Builder(offset).bind(variable.name, value, result);
  return {
    offset: variable.offset,
    message: 'cel.bind() variable names must be simple identifiers',
  };
}

/** Returns the expansion or an error, or undefined if the call is not a macro. */
export function expandMacro(
  call: Call,
  { allowsBindings = false }: MacroOptions,
): Expression | MacroIssue | undefined {
  const binding = allowsBindings ? expandBinding(call) : undefined;
  if (binding !== undefined) return binding;
  const { name, target, args, offset } = call;
  const found = macros
    .get(name)
    ?.find(
      ({ isMember, argCounts }) =>
        isMember === (target !== undefined) && argCounts.includes(args.length),
    );
  return found?.expand({ offset, target, args }, new Builder(offset));
}
