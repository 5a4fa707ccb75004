// Resolves FlowSchemas and PriorityLevelConfigurations into each level's seat limits and the
// schemas whose level exists. Missing mandatory objects are replaced by their built-in defaults
// (KEP-1040).
import { child, integer, optionalInteger, text } from '../../kinds/validation/field-accessors.js';
import { mandatory } from '../../kinds/flowcontrol/bootstrap-config.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { mastersGroup } from '../../apimachinery/user-info.js';
import { isReading } from '../filters/request-info.js';
import { inOrder, type FlowSchema } from './flow-schema.js';
import type { LevelPlan } from './priority-level-config.js';

export interface Plan {
  readonly levels: readonly LevelPlan[];
  /** In matching order. */
  readonly schemas: readonly FlowSchema[];
}

/** The PriorityLevelConfigurations and FlowSchemas of a cluster. */
export interface FlowObjects {
  readonly levels: readonly KubeObject[];
  readonly schemas: readonly FlowSchema[];
}

/**
 * `bootstrap` holds the built-in objects, which have no UIDs. A stored object of the same name
 * overrides one.
 */
export function planOf(seats: number, found: FlowObjects, standing: FlowObjects): Plan {
  const levels = withStanding(found.levels, standing.levels, ({ metadata }) => metadata.name);
  const sum = levels.reduce((all, level) => all + sharesOf(level), 0);
  const plans = levels.map((level) => planLevel(level, seats, sum));
  const names = new Set(plans.map(({ name }) => name));
  const schemas = withStanding(found.schemas, standing.schemas, ({ name }) => name);
  return { levels: plans, schemas: schemas.filter(({ level }) => names.has(level)).sort(inOrder) };
}

/**
 * Uses all bootstrap objects until stored ones are known, and after that only missing mandatory
 * ones.
 */
function withStanding<T>(
  found: readonly T[],
  standing: readonly T[],
  nameOf: (one: T) => string | undefined,
): readonly T[] {
  if (found.length === 0) return standing;
  const names = new Set(found.map(nameOf));
  const lacking = standing.filter(
    (one) => mandatory.has(nameOf(one) ?? '') && !names.has(nameOf(one)),
  );
  return [...found, ...lacking];
}

/**
 * The configuration without APF: max-in-flight limits for read-only and mutating requests, with
 * system:masters exempt.
 */
export function simplePlan(readingMax: number, writingMax: number): Plan {
  const shape = { queues: 0, handSize: 0, queueLengthMax: 0 };
  const limited = (name: string, max: number): LevelPlan => ({
    ...{ name, uid: undefined, isExempt: false, shape },
    limits: { nominal: max, lower: max, upper: max },
  });
  const exempt = { ...limited('exempt', 0), isExempt: true };
  const schema = (level: string, matches: FlowSchema['matches']): FlowSchema => ({
    ...{ name: level, uid: undefined, level, precedence: 0, distinguish: () => '', matches },
  });
  return {
    levels: [exempt, limited('readOnly', readingMax), limited('mutating', writingMax)],
    schemas: [
      schema('exempt', ({ groups }) => groups.includes(mastersGroup)),
      schema('readOnly', (_user, info) => isReading(info)),
      schema('mutating', () => true),
    ],
  };
}

const isExempt = (level: KubeObject): boolean => text(level, 'spec', 'type') === 'Exempt';

/** The `exempt` and `limited` sections use the same names for their two common fields. */
const termsOf = (level: KubeObject) => child(level, 'spec', isExempt(level) ? 'exempt' : 'limited');

const sharesOf = (level: KubeObject): number => integer(termsOf(level), 'nominalConcurrencyShares');

const handMax = 60;

function planLevel(level: KubeObject, seats: number, sharesSum: number): LevelPlan {
  const terms = termsOf(level);
  const nominal = sharesSum === 0 ? 0 : Math.ceil((seats * sharesOf(level)) / sharesSum);
  const part = (percent: number): number => Math.round((nominal * percent) / 100);
  const borrowing = optionalInteger(terms, 'borrowingLimitPercent');
  const queuing = child(terms, 'limitResponse', 'queuing');
  return {
    name: level.metadata.name ?? '',
    uid: level.metadata.uid,
    isExempt: isExempt(level),
    limits: {
      nominal,
      lower: nominal - part(integer(terms, 'lendablePercent')),
      upper: nominal + (borrowing === undefined ? seats : part(borrowing)),
    },
    shape: {
      queues: integer(queuing, 'queues'),
      // Validation now rejects larger values, but an older server may have stored one.
      handSize: Math.min(integer(queuing, 'handSize'), handMax),
      queueLengthMax: integer(queuing, 'queueLengthLimit'),
    },
  };
}
