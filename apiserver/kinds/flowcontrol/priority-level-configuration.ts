// Strategy for PriorityLevelConfiguration, the concurrency limit and queuing of an APF priority
// level.
import { column, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import type { Column } from '../resource.js';
import { dependingOn, noneOf } from '../validation/union-validators.js';
import { always, defaults, whenEmpty } from '../validation/defaults.js';
import {
  against,
  facts,
  list,
  present,
  required,
  struct,
  unique,
} from '../validation/validators.js';
import { integer, isSet, text } from '../validation/field-accessors.js';
import { withStatus } from '../validation/status.js';
import { fixedSpec } from './bootstrap-config.js';
import { atLeast, atMost, between, oneOf } from '../validation/value-validators.js';

const positive = atLeast(1, 'must be positive');

/** kube-apiserver's shuffle sharding deals a whole hand of queues from a single hash value. */
const entropyBitsMax = 60;

function isDealt(queues: number, hand: number): boolean {
  let bits = 0;
  for (let card = 0; card < hand && bits <= entropyBitsMax; card++)
    bits += Math.log2(queues - card);
  return Math.ceil(bits) <= entropyBitsMax;
}

const queuing = facts(
  { queueLengthLimit: positive, queues: positive, handSize: positive },
  { queues: atMost(10_000_000, 'must not be greater than 10000000') },
  (queuing, at) => {
    const queues = integer(queuing, 'queues');
    const hand = integer(queuing, 'handSize');
    if (hand > queues)
      at.invalid('handSize', hand, `should not be greater than queues (${queues})`);
    else if (!isDealt(queues, hand))
      at.invalid(
        'handSize',
        hand,
        `required entropy bits of deckSize ${queues} and handSize ${hand} should not be greater than ${entropyBitsMax}`,
      );
  },
);

const shares = {
  nominalConcurrencyShares: atLeast(0, 'must be a non-negative integer'),
  lendablePercent: between(0, 100, 'must be between 0 and 100, inclusive'),
};

const limited = facts(
  {
    ...shares,
    borrowingLimitPercent: atLeast(0, 'if specified, must be a non-negative integer'),
  },
  {
    limitResponse: struct(
      facts(
        { type: oneOf('Queue', 'Reject') },
        dependingOn('type', {
          Reject: noneOf(['queuing'], 'must be nil if limited.limitResponse.type is not Limited'),
          Queue: {
            queuing: present('must not be empty if limited.limitResponse.type is Limited', queuing),
          },
        }),
      ),
    ),
  },
);

const level = facts(
  (level, at) => {
    const type = text(level, 'spec', 'type');
    if ((text(level, 'metadata', 'name') === 'exempt') !== (type === 'Exempt'))
      at.invalid('spec.type', type, "must be 'Exempt' if and only if `name` is 'exempt'");
  },
  {
    spec: facts(
      { type: oneOf('Exempt', 'Limited') },
      dependingOn('type', {
        Exempt: facts(noneOf(['limited'], 'must be nil if the type is not Limited'), {
          exempt: facts(shares),
        }),
        Limited: facts(noneOf(['exempt'], 'must be nil if the type is Limited'), {
          limited: present('must not be empty when type is Limited', limited),
        }),
      }),
    ),
  },
  fixedSpec('PriorityLevelConfiguration'),
);

/** Shows `<none>` if the field's parent is unset. */
const numberOrNone =
  (parent: readonly [string, ...string[]], field: string): Column['cell'] =>
  (item) =>
    isSet(item, ...parent) ? integer(item, ...parent, field) : '<none>';

const queueNumber = (field: string): Column['cell'] =>
  numberOrNone(['spec', 'limited', 'limitResponse', 'queuing'], field);

export const priorityLevel: Kind = {
  hasGeneration: true,
  columns: withNameAndAge(
    column('Type', 'Limited or Exempt.', 'spec.type'),
    column(
      'NominalConcurrencyShares',
      'Share of the total concurrency limit.',
      numberOrNone(['spec', 'limited'], 'nominalConcurrencyShares'),
    ),
    column('Queues', 'Number of queues.', queueNumber('queues')),
    column('HandSize', 'Number of queues per flow in shuffle sharding.', queueNumber('handSize')),
    column(
      'QueueLengthLimit',
      'Maximum number of requests per queue.',
      queueNumber('queueLengthLimit'),
    ),
  ),

  applyDefaults: defaults({
    spec: always({
      limited: defaults({
        nominalConcurrencyShares: 30,
        lendablePercent: 0,
        limitResponse: defaults({
          queuing: defaults({
            queues: whenEmpty(64),
            handSize: whenEmpty(8),
            queueLengthLimit: whenEmpty(50),
          }),
        }),
      }),
      exempt: defaults({ nominalConcurrencyShares: 0, lendablePercent: 0 }),
    }),
  }),
  ...withStatus(),
  validate: against(level),
  validateStatusUpdate: against({ status: { conditions: list({ type: [unique, required()] }) } }),
};
