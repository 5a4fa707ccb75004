import { flagOf } from '../../../../checkers/option-table.ts';
import { resolveOptions } from '../../../../checkers/test-controller/input/options.ts';
import {
  ignoreFlagFor,
  parseIgnoreRule,
} from '../../../../checkers/test-controller/model/rule-flags.ts';
import { isIgnored } from '../../../../checkers/test-controller/model/scenario.ts';
import { VariationError } from '../../../../checkers/test-controller/verdict/variation-error.ts';

const resolve = (options) => resolveOptions({ command: ['true'], ...options }, flagOf);
const replicas = 'Deployment default/web: spec.replicas is 2, expected 1';

it.each([
  ['drift,other-command', ['drift=', 'other-command=']],
  [
    'object-stays-deleted,sample-defined-twice,sample-already-installed',
    ['object-stays-deleted=', 'sample-defined-twice=', 'sample-already-installed='],
  ],
  [`drift=${replicas}`, [`drift=${replicas}`]],
  [
    `drift=${replicas},drift=Secret, other-command`,
    [`drift=${replicas}`, 'drift=Secret', 'other-command='],
  ],
])('accept %j is split only before a known type', (accept, expected) => {
  expect(resolve({ accept }).accept.map(({ type, pattern }) => `${type}=${pattern}`)).toEqual(
    expected,
  );
});

it.each([
  [{ accept: ['drift=Secret', 'drfit'] }, 'no warning or note has the type "drfit"'],
  [{ ignore: 'Secret default/a' }, 'for --ignore: expected KIND[/NAME][:FIELD]'],
  [{ exec: '{stdot: a}' }, 'unknown field "stdot"'],
  [{ optionalPermission: 'secrets' }, 'expected a verb and a resource'],
])('resolveOptions rejects %j', (options, message) => {
  expect(() => resolve(options)).toThrow(message);
});

it('exec takes a rule of a scenario', () => {
  expect(resolve({ exec: '{match: {command: pg_isready*}, stdout: "a, b"}' }).exec).toEqual([
    { match: { command: 'pg_isready*' }, stdout: 'a, b' },
  ]);
});

it.each([
  ['Secret', 'stamp', 'Secret default/stamp', 'data.at'],
  ['Pod', 'web-bcdfg', 'Pod default/web-*', 'metadata.annotations["example.com/seen"]'],
  ['ClusterRole', 'app:view', 'ClusterRole app:view', 'rules[*] as a whole'],
])('the advised --ignore covers the field of a %s, and no other', (kind, name, object, field) => {
  const rule = parseIgnoreRule(ignoreFlagFor({ object, field }).replace(/^--ignore '?|'$/g, ''));
  expect(isIgnored([rule], { kind, name }, field)).toBe(true);
  expect(isIgnored([rule], { kind, name }, 'data.other')).toBe(false);
});

it('a variation names its field and the flag that ignores it', () => {
  const { line, details } = new VariationError('it differed', {
    summary: '',
    differences: ['App default/a: status.n is 1, expected 2'],
    subjects: [{ object: 'App default/a', field: 'status.n' }],
  });
  expect(details[1]).toMatch(/^If that varies by design, pass --ignore '?App\/a:status.n'?$/);
  expect(line).toBe(`it differed: ${details[0]}. ${details[1]}`);
});
