// Small questions about a record of the request log.
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { isRejected } from '../../cluster/test-controls/match.js';

/** Returns kubectl's notation, such as `deployments.apps`. */
export const resourceNameOf = ({ resource, group }: Pick<RequestRecord, 'resource' | 'group'>) =>
  group === '' ? resource : `${resource}.${group}`;

export const isWatch = (record: RequestRecord): boolean =>
  record.verb === 'watch' && !isRejected(record);
