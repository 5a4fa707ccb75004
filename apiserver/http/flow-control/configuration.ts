// Resolves FlowSchemas and PriorityLevelConfigurations into each level's seat limits and the
// schemas whose level exists. Missing mandatory objects are replaced by their built-in defaults
// (KEP-1040).
import {
  getObject,
  getInt,
  getOptionalInt,
  getString,
} from '../../apimachinery/field-accessors.ts';
import { mandatoryNames } from '../../kinds/flowcontrol/bootstrap-config.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { mastersGroup } from '../../apimachinery/user-info.ts';
import { isReadOnlyRequest } from '../filters/request-info.ts';
import { compareFlowSchemas, type FlowSchema } from './flow-schema.ts';
import type { SeatLimits } from './seat-pool.ts';

export interface FlowControlConfig {
  readonly levels: readonly PriorityLevelConfig[];
  /** In matching order. */
  readonly schemas: readonly FlowSchema[];
}

export interface FlowObjects {
  readonly levels: readonly KubeObject[];
  readonly schemas: readonly FlowSchema[];
}

/**
 * `bootstrap` holds the built-in objects, which have no UIDs. A stored object of the same name
 * overrides one.
 */
export function resolveFlowControlConfig(
  serverSeats: number,
  stored: FlowObjects,
  bootstrap: FlowObjects,
): FlowControlConfig {
  const levels = withBootstrap(stored.levels, bootstrap.levels, ({ metadata }) => metadata.name);
  const totalShares = levels.reduce((total, level) => total + sharesOf(level), 0);
  const configs = levels.map((level) => resolveLevel(level, serverSeats, totalShares));
  const names = new Set(configs.map(({ name }) => name));
  const schemas = withBootstrap(stored.schemas, bootstrap.schemas, ({ name }) => name);
  return {
    levels: configs,
    schemas: schemas.filter(({ level }) => names.has(level)).sort(compareFlowSchemas),
  };
}

/**
 * Uses all bootstrap objects until stored ones are known, and after that only missing mandatory
 * ones.
 */
function withBootstrap<T>(
  stored: readonly T[],
  bootstrap: readonly T[],
  nameOf: (item: T) => string | undefined,
): readonly T[] {
  if (stored.length === 0) return bootstrap;
  const names = new Set(stored.map(nameOf));
  const missing = bootstrap.filter(
    (item) => mandatoryNames.has(nameOf(item) ?? '') && !names.has(nameOf(item)),
  );
  return [...stored, ...missing];
}

/**
 * The configuration without APF: max-in-flight limits for read-only and mutating requests, with
 * system:masters exempt.
 */
export function maxInFlightConfig(
  maxReadOnlyInFlight: number,
  maxMutatingInFlight: number,
): FlowControlConfig {
  const shape = { queues: 0, handSize: 0, maxQueueLength: 0 };
  const limited = (name: string, max: number): PriorityLevelConfig => ({
    name,
    uid: undefined,
    isExempt: false,
    shape,
    limits: { nominal: max, lower: max, upper: max },
  });
  const exempt = { ...limited('exempt', 0), isExempt: true };
  const schema = (level: string, matches: FlowSchema['matches']): FlowSchema => ({
    name: level,
    uid: undefined,
    level,
    precedence: 0,
    distinguish: () => '',
    matches,
  });
  return {
    levels: [
      exempt,
      limited('readOnly', maxReadOnlyInFlight),
      limited('mutating', maxMutatingInFlight),
    ],
    schemas: [
      schema('exempt', ({ groups }) => groups.includes(mastersGroup)),
      schema('readOnly', (_user, info) => isReadOnlyRequest(info)),
      schema('mutating', () => true),
    ],
  };
}

const isExempt = (level: KubeObject): boolean => getString(level, 'spec', 'type') === 'Exempt';

/** The `exempt` and `limited` sections use the same names for their two common fields. */
const levelSpec = (level: KubeObject) =>
  getObject(level, 'spec', isExempt(level) ? 'exempt' : 'limited');

const sharesOf = (level: KubeObject): number =>
  getInt(levelSpec(level), 'nominalConcurrencyShares');

const maxHandSize = 60;

function resolveLevel(
  level: KubeObject,
  serverSeats: number,
  totalShares: number,
): PriorityLevelConfig {
  const spec = levelSpec(level);
  const nominal = totalShares === 0 ? 0 : Math.ceil((serverSeats * sharesOf(level)) / totalShares);
  const percentOfNominal = (percent: number): number => Math.round((nominal * percent) / 100);
  const borrowing = getOptionalInt(spec, 'borrowingLimitPercent');
  const queuing = getObject(spec, 'limitResponse', 'queuing');
  return {
    name: level.metadata.name ?? '',
    uid: level.metadata.uid,
    isExempt: isExempt(level),
    limits: {
      nominal,
      lower: nominal - percentOfNominal(getInt(spec, 'lendablePercent')),
      upper: nominal + (borrowing === undefined ? serverSeats : percentOfNominal(borrowing)),
      isStrict: borrowing !== undefined,
    },
    shape: {
      queues: getInt(queuing, 'queues'),
      // Validation now rejects larger values, but an older server may have stored one.
      handSize: Math.min(getInt(queuing, 'handSize'), maxHandSize),
      maxQueueLength: getInt(queuing, 'queueLengthLimit'),
    },
  };
}

/** The effective settings of a PriorityLevelConfiguration on this server. */

export interface PriorityLevelConfig {
  readonly name: string;
  /** Undefined for a built-in default that is not stored. */
  readonly uid: string | undefined;
  /** Requests of an exempt level need no seats. */
  readonly isExempt: boolean;
  readonly limits: SeatLimits;
  readonly shape: QueuingConfig;
}

export interface QueuingConfig {
  /** If 0, a request that finds no free seat is rejected. */
  readonly queues: number;
  readonly handSize: number;
  readonly maxQueueLength: number;
}
