// The observations from which the results of steps are made. The changes of keys and the events of
// requests arrive in separate streams, so a result never relies on the order between the two.
import type { ConsoleEvent, EventOfType, MemberState } from '../events.ts';
import { objectNameOf, type ObjectName, type SeenRequest } from './cluster-state.ts';
import { findDifference, hasFaults, isDefragmented, type Content } from './conditions.ts';
import type { Condition, LessonStep, Observation } from './lesson.ts';

export const reported =
  <Type extends ConsoleEvent['type']>(
    type: Type,
    matches: (event: EventOfType<Type>) => boolean = () => true,
  ): Observation =>
  // Safe because the type was just compared.
  ({ event }) =>
    event.type === type && matches(event as EventOfType<Type>);

export const reached =
  (...conditions: readonly Condition[]): Observation =>
  ({ cluster }) =>
    conditions.every((condition) => condition(cluster).length === 0);

/**
 * `typed` and `typedAndFailed` are for commands whose result appears only in the terminal. Both hold
 * if the learner confirms the step, because `hasFailed` is then undefined.
 */
export const typed: Observation = ({ event }) => event.type === 'typed' && event.hasFailed !== true;

export const typedAndFailed: Observation = ({ event }) =>
  event.type === 'typed' && event.hasFailed !== false;

export const isTyped = ({ result }: LessonStep): boolean =>
  result.includes(typed) || result.includes(typedAndFailed);

type RequestFilter = (request: SeenRequest) => boolean;

/**
 * A request has written one of these objects. A controller's write has no request.
 * @param name A name that ends with a dash stands for all that start with it.
 */
export const wrote = (
  name: ObjectName,
  content: Content,
  matches: RequestFilter = () => true,
): Observation[] => [
  ({ event, cluster }) =>
    event.type === 'changed' &&
    event.changes.some(({ key }) => {
      const changed = objectNameOf(key);
      const isNamed = changed === name || (name.endsWith('-') && changed?.startsWith(name));
      return changed && isNamed && !findDifference(cluster.objectOf(changed), content);
    }),
  ({ first, cluster }) => {
    const request = first.type === 'changed' ? cluster.findWriter(first.revision) : undefined;
    return request !== undefined && matches(request);
  },
];

export const created = (name: ObjectName, matches?: RequestFilter): Observation[] =>
  wrote(name, { version: 1 }, matches);

export const deleted = (name: ObjectName): Observation[] => wrote(name, { version: 0 });

export const responded =
  (code: number | 'server error', matches: RequestFilter): Observation =>
  ({ event, cluster }) => {
    if (event.type !== 'response') return false;
    const request = cluster.findRequest(event.id);
    const hasCode = code === 'server error' ? event.code >= 500 : event.code === code;
    return hasCode && request !== undefined && matches(request);
  };

/** Selects the requests for an object of the namespace `default`, or for their collection. */
export const request =
  (verb: string, target: string, parameter = ''): RequestFilter =>
  ({ plural, name, namespace, path, ...other }) =>
    other.verb === verb &&
    [plural, `${plural}/${name}`].includes(target) &&
    ['default', ''].includes(namespace) &&
    (parameter === '' || path.split(/[?&]/).includes(parameter)) &&
    // `frontdesk at` makes a client read an earlier revision.
    !path.startsWith('/at/');

const keyOf = (name: ObjectName): string => `/registry/${name.replace('/', '/default/')}`;

const queryOf = ({ path }: SeenRequest, route: string): URLSearchParams =>
  new URLSearchParams(path.startsWith(`/inspect/v1/${route}?`) ? path.replace(/^.*?\?/, '') : '');

/** A read of a misspelled key succeeds too, so the request is compared with the key. */
export const readKey = (name: ObjectName): Observation =>
  responded(200, (read) => {
    const query = queryOf(read, 'keys');
    if (query.has('watch') || query.has('summary') || query.has('history')) return false;
    const prefix = read.etcdCall && read.verb === 'get' ? read.name : query.get('prefix');
    if (read.etcdCall?.isRange === false) return prefix === keyOf(name);
    return prefix !== null && keyOf(name).startsWith(prefix);
  });

export const readHistory = (name: ObjectName): Observation =>
  responded(
    200,
    (read) =>
      queryOf(read, 'keys').get('history') === keyOf(name) ||
      queryOf(read, 'changes').get('of')?.endsWith(`/namespaces/default/${name}`) === true,
  );

/** A member has entered this state. With a role, it had that role when its fault began. */
export const became =
  (state: MemberState, role?: 'leader' | 'follower'): Observation =>
  ({ event, cluster }) =>
    event.type === 'state' &&
    event.state === state &&
    (role === undefined || cluster.wasLeader(event.member) === (role === 'leader'));

export const restarted: Observation[] = [
  became('starting'),
  reached(hasFaults()),
  ({ cluster }) => cluster.hasLeader,
];

export const switchedControllers = (isRunning: boolean): Observation =>
  reported(
    'executed',
    ({ details }) => details.type === 'controllers' && details.isRunning === isRunning,
  );

export const defragmented: Observation[] = [
  reported('maintained', ({ task }) => task === 'defragment'),
  reached(isDefragmented),
];
