// Runs the CEL conformance suite and compares error messages with cel-go's. The cases come from the
// @bufbuild/cel-spec package.
import { tests as checking } from '@bufbuild/cel-spec/testdata/checking.js';
import { tests as conformance } from '@bufbuild/cel-spec/testdata/conformance.js';
import { tests as parsing } from '@bufbuild/cel-spec/testdata/parsing.js';
import { describe, expect, it } from '@jest/globals';
import type { Checked } from '../../../apiserver/cel/checker/checked-ast.js';
import { check } from '../../../apiserver/cel/checker/checker.js';
import {
  functionsOf,
  type Environment,
  type Library,
} from '../../../apiserver/cel/checker/declarations.js';
import { shownType, type Type } from '../../../apiserver/cel/checker/types.js';
import * as libraries from '../../../apiserver/cel/library/index.js';
import { equal } from '../../../apiserver/cel/interpreter/equality.js';
import { Failure } from '../../../apiserver/cel/interpreter/error-value.js';
import { Paused } from '../../../apiserver/cel/interpreter/frame.js';
import { Program } from '../../../apiserver/cel/interpreter/program.js';
import { Resumable } from '../../../apiserver/cel/interpreter/resumable.js';
import { parse } from '../../../apiserver/cel/parser/parser.js';
import { Source } from '../../../apiserver/cel/parser/source.js';
import { NotOurs, namedType, typeOfWritten, valueOf } from './spec-values.js';

type Written = Readonly<Record<string, unknown>>;

interface Case {
  readonly name?: string;
  readonly expr: string;
  readonly container?: string;
  readonly disableCheck?: boolean;
  readonly typeEnv?: readonly {
    readonly name: string;
    readonly ident?: { readonly type: Written };
    readonly function?: { readonly overloads: readonly Written[] };
  }[];
  readonly bindings?: Readonly<Record<string, { readonly value: Written }>>;
  readonly value?: Written;
  readonly typedResult?: { readonly result?: Written; readonly deducedType?: Written };
  readonly evalError?: unknown;
}

interface Suite {
  readonly name: string;
  readonly suites?: readonly Suite[];
  readonly tests?: readonly {
    readonly original: unknown;
    readonly error?: string;
    readonly type?: string;
  }[];
}

interface Told {
  readonly label: string;
  readonly original: Case;
  readonly error: string | undefined;
  readonly type: string | undefined;
}

const casesOf = (suite: Suite, path: string): readonly Told[] => [
  ...(suite.tests ?? []).map(({ original, error, type }) => {
    const written = original as Case; // Safe because the package uses this format.
    return { label: `${path}/${written.name ?? written.expr}`, original: written, error, type };
  }),
  ...(suite.suites ?? []).flatMap((inner) => casesOf(inner, `${path}/${inner.name}`)),
];

/** Suites for features that Kubernetes does not enable: protocol buffers and some extensions. */
const notEnabled = new Set([
  ...['proto2', 'proto2_ext', 'proto3', 'dynamic', 'wrappers', 'enums'],
  ...['math_ext', 'encoders_ext', 'bindings_ext', 'block_ext'],
]);

/** Skipped cases, each with the reason why the behavior differs here. */
const exceptions: Readonly<Record<string, string>> = {
  'fields/qualified_identifier_resolution/qualified_identifier_resolution_unchecked':
    'expressions are always checked, which finds names with dots',
  'namespace/namespace/self_eval_container_lookup': 'there are no containers in Kubernetes',
  'namespace/namespace/self_eval_container_lookup_unchecked':
    'there are no containers in Kubernetes',
  'optionals/optionals/map_null_entry_no_such_key':
    'cel-go finds no field in null, as Kubernetes sets it up',
  'optionals/optionals/map_present_key_invalid_field':
    'cel-go finds no field in a number, as Kubernetes sets it up',
};

/**
 * Kubernetes uses version 2 of the strings extension, which formats numbers in the English locale
 * and lists and maps as CEL literals.
 */
const otherFormats =
  /^string_ext\/format\/(?:.*(?:scientific|infinity|NaN|(?:list|map)s? )|dyntype support for (?:list|map)s$)/;

const aboutMessages = /TestAllTypes|cel\.expr|google\.protobuf\.(?!Timestamp|Duration)|proto[23]/;

function environmentOf({ typeEnv = [] }: Case): Environment {
  const variables = new Map<string, Type>();
  const own: Record<string, Library[string]> = {};
  for (const { name, ident, function: declared } of typeEnv) {
    if (ident) variables.set(name, typeOfWritten(ident.type));
    if (declared)
      own[name] = declared.overloads.map((overload) => ({
        id: String(overload['overloadId']),
        isMember: overload['isInstanceFunction'] === true,
        parameters: ((overload['params'] ?? []) as Written[]).map(typeOfWritten),
        result: typeOfWritten(overload['resultType'] as Written),
        free: ['T', 'A', 'B', 'K', 'V'],
        run: () => null,
      }));
  }
  const functions = functionsOf([...Object.values(libraries), own]);
  return { variables, functions, typeNamed: namedType };
}

const unchecked = (checked: Checked): Checked => ({
  ...checked,
  mistakes: [],
  overloads: new Map(),
  types: new Map(),
  names: new Map(),
});

const resultOf = (evaluation: Resumable): ReturnType<Resumable['run']>['result'] => {
  for (;;)
    try {
      return evaluation.run().result;
    } catch (error) {
      if (!(error instanceof Paused)) throw error;
    }
};

/** Compiles a case. Returns its type and a function that runs it, or the compile error. */
function evaluate(told: Case) {
  const environment = environmentOf(told);
  const source = new Source(told.expr);
  const parsed = parse(source);
  if ('mistakes' in parsed) return { problem: source.show(parsed.mistakes, '') };
  const found = check(parsed.expression, environment);
  const checked = told.disableCheck === true ? unchecked(found) : found;
  if (checked.mistakes.length > 0) return { problem: source.show(checked.mistakes) };
  const names = [
    ...new Set([...environment.variables.keys(), ...Object.keys(told.bindings ?? {})]),
  ];
  const values = names.map((name) => {
    const bound = told.bindings?.[name];
    return bound === undefined ? new Failure(`no such attribute: ${name}`) : valueOf(bound.value);
  });
  const program = new Program(parsed.expression, checked, environment, names);
  return {
    type: shownType(checked.type),
    run: () => resultOf(new Resumable(program, values, 10_000_000)),
  };
}

function problemOf(told: Case): string | undefined {
  const made = evaluate(told);
  const isWrong = told.evalError !== undefined;
  if ('problem' in made) return isWrong ? undefined : made.problem;
  const { typedResult } = told;
  if (typedResult?.deducedType !== undefined && typedResult.result === undefined) {
    const wanted = shownType(typeOfWritten(typedResult.deducedType));
    return made.type === wanted ? undefined : `type ${made.type}, not ${wanted}`;
  }
  const result = made.run();
  if (isWrong) return result instanceof Failure ? undefined : 'it does not fail';
  if (result instanceof Failure) return result.message;
  const wanted = valueOf(told.value ?? typedResult?.result ?? { boolValue: true });
  const areNaN = Number.isNaN(result) && Number.isNaN(wanted);
  return areNaN || equal(result, wanted) ? undefined : 'another value';
}

// Safe because the package uses this format.
const suites = (conformance as unknown as Suite).suites ?? [];

describe('CEL conformance suite', () => {
  it.each(
    suites.filter(({ name }) => !notEnabled.has(name)).map((suite) => [suite.name, suite] as const),
  )('%s', (name, suite) => {
    const problems: string[] = [];
    for (const { label, original } of casesOf(suite, name)) {
      if (
        aboutMessages.test(JSON.stringify(original)) ||
        label in exceptions ||
        otherFormats.test(label)
      )
        continue;
      try {
        const problem = problemOf(original);
        if (problem !== undefined) problems.push(`${label}: ${original.expr}: ${problem}`);
      } catch (error) {
        if (!(error instanceof NotOurs)) throw error;
      }
    }
    expect(problems).toEqual([]);
  });
});

/** Returns the first error. Later ones are only reported by a parser with error recovery. */
const first = (text: string): string => text.trim().split('\nERROR')[0] ?? '';

// Safe because the package uses this format.
const told = (suite: unknown): readonly Told[] => casesOf(suite as Suite, '');

describe('error messages match cel-go', () => {
  const isOurs = ({ original, error = '' }: Told): boolean =>
    !aboutMessages.test(JSON.stringify(original)) &&
    // Kubernetes enables optional values, quoted identifiers and cross-type numeric comparisons.
    !/unsupported syntax|recursion|lookahead|recovery|_[<>]=?_' applied to '\((?:int|uint|double), /.test(
      error,
    );

  it('for syntax errors', () => {
    const syntax = told(parsing).filter(
      (each) => isOurs(each) && each.error?.startsWith('ERROR: :') === true,
    );
    const same = syntax.filter(({ original, error = '' }) => {
      const source = new Source(original.expr);
      const parsed = parse(source);
      return 'mistakes' in parsed && first(source.show(parsed.mistakes, '')) === first(error);
    });
    // ANTLR's expected-token lists vary with the parser state, which this parser does not
    // reproduce.
    expect(syntax.length - same.length).toBeLessThanOrEqual(10);
    expect(same.length).toBeGreaterThan(25);
  });

  it('for type errors', () => {
    const problems = told(checking).flatMap((each) => {
      const { original, error } = each;
      if (error === undefined || !isOurs(each)) return [];
      try {
        const made = evaluate(original);
        const shown = 'problem' in made ? made.problem : 'none';
        return shown.trim() === error.trim() ? [] : [`${original.expr}: ${shown}`];
      } catch (failure) {
        if (failure instanceof NotOurs) return [];
        throw failure;
      }
    });
    expect(problems).toEqual([]);
  });
});
