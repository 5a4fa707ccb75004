import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';
import {
  maxInFlightConfig,
  resolveFlowControlConfig,
} from '../../../../apiserver/http/flow-control/configuration.ts';

const none = { levels: [], schemas: [] };
const levelOf = (name, spec = {}) => ({ metadata: { name }, spec });
const namesOf = (items) => items.map(({ name }) => name);

// The formulas are in the API reference of LimitedPriorityLevelConfiguration.
it.each([
  [1, 2, { nominal: 34, lower: 31, upper: 51 }],
  [0, 0, { nominal: 0, lower: 0, upper: 0 }],
])('%i shares beside %i exempt ones divide 100 seats into %j', (shares, exemptShares, limits) => {
  const limited = {
    nominalConcurrencyShares: shares,
    lendablePercent: 10,
    borrowingLimitPercent: 50,
  };
  const levels = [
    levelOf('a', { type: 'Limited', limited }),
    levelOf('exempt', { type: 'Exempt', exempt: { nominalConcurrencyShares: exemptShares } }),
  ];
  expect(resolveFlowControlConfig(100, { ...none, levels }, none).levels).toMatchObject([
    { isExempt: false, limits },
    { isExempt: true },
  ]);
});

it('adds only missing mandatory objects, and ignores a dangling FlowSchema', () => {
  const objectsOf = (...names) => ({
    levels: names.map((name) => levelOf(name)),
    schemas: names.map((name) => ({ name, level: name, precedence: 1 })),
  });
  const stored = objectsOf('mine', 'exempt');
  stored.schemas.push({ name: 'dangling', level: 'system' });
  const config = resolveFlowControlConfig(100, stored, objectsOf('exempt', 'system', 'catch-all'));
  expect(namesOf(config.levels)).toEqual(['mine', 'exempt', 'catch-all']);
  expect(namesOf(config.schemas)).toEqual(['catch-all', 'exempt', 'mine']);
});

it.each([
  ['GET', [], { name: 'readOnly', isExempt: false, limits: { upper: 4 }, shape: { queues: 0 } }],
  ['POST', [], { name: 'mutating', isExempt: false, limits: { upper: 2 } }],
  ['POST', ['system:masters'], { name: 'exempt', isExempt: true }],
])('without APF, a %s by the groups %j has the level %j', (method, groups, expected) => {
  const { levels, schemas } = maxInFlightConfig(4, 2);
  const info = parseRequestInfo(method, '/api/v1/nodes', '');
  const { level } = schemas.find(({ matches }) => matches({ groups }, info));
  expect(levels.find(({ name }) => name === level)).toMatchObject(expected);
});
