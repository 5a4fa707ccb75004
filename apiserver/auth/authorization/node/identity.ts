// Identifies kubelets, which authenticate as `system:node:NAME` in the group system:nodes.
import type { UserInfo } from '../../../apimachinery/user-info.ts';

const prefix = 'system:node:';
export const nodesGroup = 'system:nodes';

/** Returns the user's node name, or undefined if the user is not a node. The name may be empty. */
export const nodeNameOfUser = ({ name, groups }: UserInfo): string | undefined =>
  name.startsWith(prefix) && groups.includes(nodesGroup) ? name.slice(prefix.length) : undefined;
