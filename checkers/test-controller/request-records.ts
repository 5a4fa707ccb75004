// Small questions about a record of the request log.
import type {
  RequestMatch,
  RequestRecord,
} from '../../apiserver/apimachinery/test-control-types.js';
import { isRejected } from '../../cluster/test-controls/match.js';

/** Returns kubectl's notation, such as `deployments.apps`. */
export const resourceNameOf = ({ resource, group }: Pick<RequestRecord, 'resource' | 'group'>) =>
  group === '' ? resource : `${resource}.${group}`;

export const isWatch = (record: RequestRecord): boolean =>
  record.verb === 'watch' && !isRejected(record);

/** A list with resourceVersion=0 may be served from an API server's cache, however old that is. */
export const acceptsStaleData = ({ verb, resourceVersion }: RequestRecord): boolean =>
  verb === 'list' && resourceVersion === '0';

/** Returns a match for each distinct resource of the requests, by `resourceNameOf`. */
export const resourcesOf = (records: readonly RequestRecord[]): Map<string, RequestMatch> =>
  new Map(
    records.map(({ group, resource }) => [
      resourceNameOf({ group, resource }),
      { group, resource },
    ]),
  );
