// What FlowSchemas and PriorityLevelConfigurations say, worked out: each level's part of all seats, and which schemas lead to a level that
// there is. The mandatory ones count as the server has them while their objects are not there (KEP-1040).
import { child, integer, optionalInteger, text } from '../../kinds/validation/field-accessors.js';
import { mandatory } from '../../kinds/flowcontrol/bootstrap-config.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { mastersGroup } from '../../apimachinery/user-info.js';
import { isReading } from '../filters/request-info.js';
import { inOrder, type FlowSchema } from './flow-schema.js';
import type { LevelPlan } from './priority-level-config.js';

export interface Plan {
  readonly levels: readonly LevelPlan[];
  /** In the order in which they are asked. */
  readonly schemas: readonly FlowSchema[];
}

/** Both kinds. */
export interface FlowObjects {
  readonly levels: readonly KubeObject[];
  readonly schemas: readonly FlowSchema[];
}

/** `standing`: without uids, each used where no object has its name. */
export function planOf(seats: number, found: FlowObjects, standing: FlowObjects): Plan {
  const levels = withStanding(found.levels, standing.levels, ({ metadata }) => metadata.name);
  const sum = levels.reduce((all, level) => all + sharesOf(level), 0);
  const plans = levels.map((level) => planLevel(level, seats, sum));
  const names = new Set(plans.map(({ name }) => name));
  const schemas = withStanding(found.schemas, standing.schemas, ({ name }) => name);
  return { levels: plans, schemas: schemas.filter(({ level }) => names.has(level)).sort(inOrder) };
}

/** Once objects are known, of the standing ones only those count that no request can do without. */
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

/** Without priority and fairness: so many that read, so many that write, and administrators. */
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

/** Limited or exempt, the two fields have the same names. */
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
      // More is refused today; an older server may have let it in.
      handSize: Math.min(integer(queuing, 'handSize'), handMax),
      queueLengthMax: integer(queuing, 'queueLengthLimit'),
    },
  };
}
