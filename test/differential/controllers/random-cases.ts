// Builds a scenario from random combinations of fields. Its cases share one namespace and take each
// step together, so that many cases cost about as much as one.
import * as fc from 'fast-check';
import { together } from './steps.ts';
import { seed } from '../../support/seeds.ts';

/** Repeat a value to make it more likely. */
export const oneOf = (...values) => fc.constantFrom(...values);
export const flag = fc.boolean();
export const rarely = oneOf(true, false, false, false, false);
export const several = (minLength, maxLength, fields) =>
  fc.array(fc.record(fields), { minLength, maxLength });

/**
 * `stepsOf(values, id)` returns the steps of one case. A step may be a list of steps, and those that
 * are false are skipped. The names of the case's objects must start with `id`. `examples` are
 * values that run with every seed.
 */
export async function randomCases({
  name,
  namespace,
  count,
  fields,
  examples = [],
  stepsOf,
  ...rest
}) {
  const samples = await fc.sample(fc.record(fields), {
    seed,
    numRuns: count,
    plugins: [fc.unbiased()],
  });
  const cases = new Map([...examples, ...samples].map((each, at) => [`${namespace}${at}`, each]));
  const plans = [...cases].map(([id, values]) => stepsOf(values, id));
  const stepAt = (index) => (context) =>
    Promise.all(plans.map((plan) => together(...[plan[index]].flat(3).filter(Boolean))(context)));
  return {
    name: `${name} (${cases.size} cases, seed ${seed})`,
    namespace,
    cases,
    steps: Array.from({ length: Math.max(...plans.map(({ length }) => length)) }, (_, index) =>
      stepAt(index),
    ),
    ...rest,
  };
}
