// Tests when one toleration is a superset of another. The expectations were recorded from
// kube-apiserver with PodTolerationRestriction, using the wider toleration as the namespace
// whitelist and the others on Pods.
import {
  isSuperset,
  createTolerationInterner,
  dropRedundantTolerations,
} from '../../../../../apiserver/admission/plugins/optional/toleration-superset.ts';
import type { JsonObject } from '../../../../../apiserver/apimachinery/kube-object.ts';

/**
 * Parses the shorthand: the key, then `=value` (Equal) or `~value` (no operator), the effect and
 * the seconds.
 */
function toleration(short: string): JsonObject {
  const { key, sign, value, effect, seconds } =
    /^(?<key>\w*)(?<sign>[=~]?)(?<value>\w*)(?<effect>:\w+)?(?: (?<seconds>\d+)s)?$/.exec(short)
      ?.groups ?? {};
  const operator = { '': 'Exists', '=': 'Equal' }[sign ?? ''];
  return {
    ...(key === '' ? {} : { key }),
    ...(operator === undefined ? {} : { operator }),
    ...(value === '' ? {} : { value }),
    ...(effect === undefined ? {} : { effect: effect.slice(1) }),
    ...(seconds === undefined ? {} : { tolerationSeconds: Number(seconds) }),
  };
}

const covered: Readonly<Record<string, readonly string[]>> = {
  '': [
    '',
    ':NoSchedule',
    ':NoExecute',
    ':NoExecute 60s',
    'a',
    'a:NoSchedule',
    'a:NoExecute',
    'a:NoExecute 60s',
    'a:NoExecute 30s',
    'a=b',
    'a~b',
    'a=c',
    'a=',
    'a~',
    'a=b:NoSchedule',
    'a=b:NoExecute 30s',
    'd',
  ],
  ':NoSchedule': [':NoSchedule', 'a:NoSchedule', 'a=b:NoSchedule'],
  ':NoExecute': [
    ':NoExecute',
    ':NoExecute 60s',
    'a:NoExecute',
    'a:NoExecute 60s',
    'a:NoExecute 30s',
    'a=b:NoExecute 30s',
  ],
  ':NoExecute 60s': [':NoExecute 60s', 'a:NoExecute 60s', 'a:NoExecute 30s', 'a=b:NoExecute 30s'],
  a: [
    'a',
    'a:NoSchedule',
    'a:NoExecute',
    'a:NoExecute 60s',
    'a:NoExecute 30s',
    'a=b',
    'a~b',
    'a=c',
    'a=',
    'a~',
    'a=b:NoSchedule',
    'a=b:NoExecute 30s',
  ],
  'a:NoSchedule': ['a:NoSchedule', 'a=b:NoSchedule'],
  'a:NoExecute': ['a:NoExecute', 'a:NoExecute 60s', 'a:NoExecute 30s', 'a=b:NoExecute 30s'],
  'a:NoExecute 60s': ['a:NoExecute 60s', 'a:NoExecute 30s', 'a=b:NoExecute 30s'],
  'a:NoExecute 30s': ['a:NoExecute 30s', 'a=b:NoExecute 30s'],
  'a=b': ['a=b', 'a=b:NoSchedule', 'a=b:NoExecute 30s'],
  'a~b': ['a=b', 'a~b', 'a=b:NoSchedule', 'a=b:NoExecute 30s'],
  'a=c': ['a=c'],
  'a=': ['a='],
  'a~': ['a=', 'a~'],
  'a=b:NoSchedule': ['a=b:NoSchedule'],
  'a=b:NoExecute 30s': ['a=b:NoExecute 30s'],
  d: ['d'],
};

it.each(Object.entries(covered))('"%s" covers exactly %j', (wide, expected) => {
  const read = createTolerationInterner();
  const found = Object.keys(covered).filter((narrow) =>
    isSuperset(read(toleration(wide)), read(toleration(narrow))),
  );
  expect(found).toEqual(expected);
});

it.each([
  [
    ['a:NoSchedule', 'a', 'a', 'b:NoSchedule'],
    ['a', 'b:NoSchedule'],
  ],
  [
    ['a:NoSchedule', 'b', 'a', 'b'],
    ['b', 'a'],
  ],
  [
    ['a=b', 'a~b', 'b', 'a=b'],
    ['a~b', 'b'],
  ],
])('reduces %j to %j', (all, needed) => {
  const left = dropRedundantTolerations(all.map(toleration).map(createTolerationInterner()));
  expect(left.map((each) => each.toleration)).toEqual(needed.map(toleration));
});
