// Strategy for PriorityLevelConfiguration, the concurrency limit and queuing of an APF priority
// level.
import { column, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import type { Column } from '../resource.ts';
import { dependingOn } from '../validation/union-validators.ts';
import { defaultObject, defaults, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  objectValidator,
  eachItem,
  mustBeSet,
  mustBeNonEmpty,
  evenIfUnset,
  unique,
  createStatusValidator,
  fromRelease,
  type FieldValidator,
  ifSet,
} from '../validation/validators.ts';
import { getInt, isSet, getString } from '../../apimachinery/field-accessors.ts';
import { withStatus } from '../validation/status.ts';
import { checkMandatorySpec } from './bootstrap-config.ts';
import { atLeast, atMost, between, oneOf, forbidden } from '../validation/value-validators.ts';

const unionType = (...types: readonly string[]): FieldValidator =>
  fromRelease(36, mustBeNonEmpty(oneOf(...types)), oneOf(...types));

/**
 * Requires or forbids the member of a union, as its type decides. From 1.37 on, these errors have no
 * detail, and an unknown type forbids each member.
 */
const requiredMember = (detail: string, member: FieldValidator): FieldValidator =>
  fromRelease(37, mustBeSet(member), mustBeSet(detail, member));
const forbiddenMember = (detail: string): FieldValidator =>
  ifSet(fromRelease(37, forbidden(''), forbidden(detail)));
const memberOfUnknownType = ifSet(fromRelease(37, forbidden('')));

const positive = atLeast(1, 'must be positive');

/** kube-apiserver's shuffle sharding deals a whole hand of queues from a single hash value. */
const maxEntropyBits = 60;

const queuing = objectValidator(
  { queueLengthLimit: positive, queues: positive, handSize: positive },
  { queues: atMost(10_000_000, 'must not be greater than 10000000') },
  (queuing, ctx) => {
    const queues = getInt(queuing, 'queues');
    const handSize = getInt(queuing, 'handSize');
    if (handSize > queues)
      ctx.invalid('handSize', handSize, `should not be greater than queues (${queues})`);
    else if (Math.log2(queues) * handSize > maxEntropyBits)
      ctx.invalid(
        'handSize',
        handSize,
        `required entropy bits of deckSize ${queues} and handSize ${handSize} should not be greater than ${maxEntropyBits}`,
      );
  },
);

const shares = {
  nominalConcurrencyShares: atLeast(0, 'must be a non-negative integer'),
  lendablePercent: between(0, 100, 'must be between 0 and 100, inclusive'),
};

const limited = objectValidator(
  {
    ...shares,
    borrowingLimitPercent: atLeast(0, 'if specified, must be a non-negative integer'),
  },
  {
    limitResponse: evenIfUnset(
      objectValidator(
        { type: unionType('Queue', 'Reject') },
        dependingOn('type', {
          Reject: {
            queuing: forbiddenMember('must be nil if limited.limitResponse.type is not Limited'),
          },
          Queue: {
            queuing: requiredMember(
              'must not be empty if limited.limitResponse.type is Limited',
              queuing,
            ),
          },
          otherwise: { queuing: memberOfUnknownType },
        }),
      ),
    ),
  },
);

const level = objectValidator(
  (level, ctx) => {
    const type = getString(level, 'spec', 'type');
    if ((getString(level, 'metadata', 'name') === 'exempt') !== (type === 'Exempt'))
      ctx.invalid('spec.type', type, "must be 'Exempt' if and only if `name` is 'exempt'");
  },
  {
    spec: objectValidator(
      { type: unionType('Exempt', 'Limited') },
      dependingOn('type', {
        Exempt: {
          limited: forbiddenMember('must be nil if the type is not Limited'),
          exempt: objectValidator(shares),
        },
        Limited: {
          exempt: forbiddenMember('must be nil if the type is Limited'),
          limited: requiredMember('must not be empty when type is Limited', limited),
        },
        otherwise: { exempt: memberOfUnknownType, limited: memberOfUnknownType },
      }),
    ),
  },
  checkMandatorySpec('PriorityLevelConfiguration'),
);

/** Shows `<none>` if the field's parent is unset. */
const numberOrNone =
  (parent: readonly [string, ...string[]], field: string): Column['cell'] =>
  (item) =>
    isSet(item, ...parent) ? getInt(item, ...parent, field) : '<none>';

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
    spec: defaultObject({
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
  validate: createValidator(level),
  validateStatusUpdate: createStatusValidator({
    status: { conditions: eachItem({ type: [unique, mustBeNonEmpty()] }) },
  }),
};
