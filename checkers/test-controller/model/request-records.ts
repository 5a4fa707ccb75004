// Helpers for the records of the API server's request log. test-controller uses them to learn which
// resources a controller watches and lists, and so which faults can affect it.
import type {
  RequestMatch,
  RequestRecord,
} from '../../../apiserver/apimachinery/test-control-types.ts';
import { isRejected } from '../../../cluster/test-controls/match.ts';

/** Returns kubectl's notation, such as `deployments.apps`. */
export const resourceNameOf = ({ resource, group }: Pick<RequestRecord, 'resource' | 'group'>) =>
  group === '' ? resource : `${resource}.${group}`;

/** Whether the request is a watch that the server has accepted. */
export const isWatch = (record: RequestRecord): boolean =>
  record.verb === 'watch' && !isRejected(record);

/** A list with resourceVersion=0 may be served from an API server's cache, however old that is. */
export const acceptsStaleData = ({ verb, resourceVersion }: RequestRecord): boolean =>
  verb === 'list' && resourceVersion === '0';

/**
 * Returns the distinct resources of the requests by name, such as `deployments.apps`. Each value is
 * a filter with which a fault can select the requests for that resource.
 */
export const resourcesOf = (records: readonly RequestRecord[]): Map<string, RequestMatch> =>
  new Map(
    records.map(({ group, resource }) => [
      resourceNameOf({ group, resource }),
      { group, resource },
    ]),
  );
