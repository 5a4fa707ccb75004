// Decides whether a request satisfies a match or a query.
import { matchesPattern } from '../../runtime/text/wildcard.ts';
import type {
  Pattern,
  RequestMatch,
  RequestQuery,
  RequestRecord,
} from '../../apiserver/apimachinery/test-control-types.ts';

export const patternFields = [
  'user',
  'userAgent',
  'verb',
  'group',
  'resource',
  'subresource',
  'namespace',
  'name',
] as const;

export const writeVerbs: readonly string[] = [
  'create',
  'update',
  'patch',
  'delete',
  'deletecollection',
];

export const matchesAny = (pattern: Pattern | undefined, text: string): boolean =>
  typeof pattern === 'object'
    ? pattern.some((alternative) => matchesPattern(alternative, text))
    : matchesPattern(pattern, text);

export const isRejected = ({ code = 0 }: RequestRecord): boolean => code >= 400;

export function matchesRequest(match: RequestMatch, record: RequestRecord): boolean {
  const { generateName, hasPrecondition = false } = record;
  const matchesField = (field: (typeof patternFields)[number]): boolean =>
    matchesAny(match[field], record[field]) ||
    (field === 'name' && generateName !== undefined && matchesAny(match.name, generateName));
  return (
    patternFields.every(matchesField) &&
    (match.hasPrecondition === undefined || match.hasPrecondition === hasPrecondition)
  );
}

export const matchesQuery = (query: RequestQuery, record: RequestRecord): boolean =>
  record.id > (query.afterId ?? 0) &&
  (query.code === undefined || [query.code].flat().includes(record.code ?? 0)) &&
  (query.rejected === undefined || query.rejected === isRejected(record)) &&
  matchesRequest(query, record);

/**
 * Events and Leases are exempt from a rule that does not name them. Their failure would hide the
 * fault under test, or end the controller's process.
 */
export function isExempt(match: RequestMatch, { group, resource }: RequestRecord): boolean {
  const isBackground =
    (resource === 'events' && (group === '' || group === 'events.k8s.io')) ||
    (resource === 'leases' && group === 'coordination.k8s.io');
  const isNamed =
    [match.resource].flat().includes(resource) ||
    (group !== '' && [match.group].flat().includes(group));
  return isBackground && !isNamed;
}
