// Types and helpers shared by the NodeRestriction rules.
import type { Authorizer } from '../../../../auth/authorization/authorizer.ts';
import { notFound, type ApiError } from '../../../../apimachinery/api-error.ts';
import type { StoredEntry } from '../../../../storage/cache/entry.ts';
import type { AdmissionRequest } from '../../../chain.ts';
import type { EntryGetter } from '../../../listers.ts';

export interface NodeRestrictionDeps {
  readonly getEntry: EntryGetter;
  readonly authorizer: Authorizer;
}

export interface NodeRuleContext extends NodeRestrictionDeps {
  readonly request: AdmissionRequest;
  /** The name of the requesting node. */
  readonly node: string;
  /** Builds the Forbidden error for this request. */
  readonly deny: (message: string) => ApiError;
}

/** Throws to reject the request. */
export type NodeRule = (context: NodeRuleContext) => Promise<void> | void;

/**
 * Gets an object by `namespace/name` or `name`. The NotFound error uses the singular, as
 * kube-apiserver's listers do: `pod "a" not found`.
 */
export async function getEntryOrThrow(
  { getEntry }: Pick<NodeRestrictionDeps, 'getEntry'>,
  plural: string,
  path: string,
  group = '',
): Promise<StoredEntry> {
  const entry = await getEntry({ group, version: 'v1', plural }, path);
  if (entry !== undefined) return entry;
  throw notFound({ group, plural: plural.replace(/s$/, '') }, path.slice(path.indexOf('/') + 1));
}
