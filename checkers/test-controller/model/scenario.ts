// The scenario and its steps. input/read-scenario.ts builds them.
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.ts';
import type { ExecRule } from '../../../apiserver/apimachinery/test-control-types.ts';
import { matchesPattern } from '../../../runtime/text/wildcard.ts';

export type Action =
  | { readonly type: 'start' }
  | { readonly type: 'apply' | 'patch' | 'delete'; readonly manifests: readonly SourceManifest[] }
  | { readonly type: 'run'; readonly command: readonly string[]; readonly directory: string }
  | { readonly type: 'advanceTime'; readonly ms: number };

/** The object must have the manifest's fields or, with `isDeleted`, must not exist. */
export interface WaitCondition {
  readonly object: KubeObject;
  readonly isDeleted: boolean;
}

export interface Step {
  /**
   * The position in the scenario, from 1, counting `wait` entries. Step 0 starts the controller.
   */
  readonly number: number;
  readonly title: string;
  readonly action: Action;
  /** These come from the `wait` entries that follow the action. */
  readonly conditions: WaitCondition[];
  /** Marks the step that `withRecreation` appends. Only the faults that need it perform it. */
  readonly isRecreation?: boolean;
}

/**
 * Selects objects or fields that are not compared between runs. Each member is a pattern with `*`,
 * and an undefined one matches everything.
 */
export interface IgnoreRule {
  readonly kind?: string | undefined;
  readonly name?: string | undefined;
  readonly field?: string | undefined;
}

/** Selects the containers in whose place a local program runs. */
export interface PodProgramRule {
  /** Each member is a pattern with `*`, and an undefined one matches everything. */
  readonly match: Readonly<Partial<Record<'image' | 'namespace' | 'pod' | 'container', string>>>;
  /** Replaces the container's program, and gets its arguments. A rule has this or `command`. */
  readonly program?: string;
  /** Replaces the container's whole command line. */
  readonly command?: readonly string[];
  /** The directory to which the rule's paths are relative. */
  readonly directory: string;
}

export interface Scenario {
  readonly steps: readonly Step[];
  readonly ignore: readonly IgnoreRule[];
  /** The built-in controllers to turn off, such as one that the tested controller replaces. */
  readonly disableControllers: readonly string[];
  /** Requests that the controller may be denied, such as `list namespaces`. */
  readonly optionalPermissions: readonly string[];
  /** If set, the calls of the installed webhook configurations are sent to the controller. */
  readonly webhooks: { readonly port?: number | undefined } | undefined;
  /** The simulated results of the commands that the controller runs in Pods. */
  readonly exec: readonly ExecRule[];
  readonly podPrograms: readonly PodProgramRule[];
  /**
   * The files in a --sample directory that no step applies, because its kustomization omits them.
   */
  readonly unlistedFiles?: readonly string[];
}

/** The user name under which the steps write, which tells their writes from the controller's. */
export const stepUser = 'frontdesk-scenario';

export const describeStep = ({ number, title }: Step): string => `step ${number} (${title})`;

/** Returns true if a rule ignores the field at `path` or, without a path, the whole object. */
export function isIgnored(
  rules: readonly IgnoreRule[],
  object: { readonly group?: string; readonly kind: string; readonly name: string },
  path?: string,
): boolean {
  return rules.some(({ kind, name, field }) => {
    const qualifiedKind = `${object.kind}.${object.group ?? ''}`;
    const matchesKind = matchesPattern(kind, object.kind) || kind === qualifiedKind;
    if (!matchesKind || !matchesPattern(name, object.name)) return false;
    // A rule without a field ignores the whole object, and a rule with a field never does.
    if (field === undefined) return true;
    if (path === undefined) return false;
    // A field includes all below it: `data` covers `data.key`, and `status.conditions` covers
    // `status.conditions[Ready].reason`.
    const patterns = [field, `${field}.*`, `${field}[*`];
    return patterns.some((pattern) => matchesPattern(pattern, path));
  });
}

/**
 * Fills in a missing namespace. That is harmless if the kind is cluster-scoped: the server ignores
 * it.
 */
export const inNamespace = (object: KubeObject, namespace: string): KubeObject =>
  object.metadata.namespace ? object : { ...object, metadata: { ...object.metadata, namespace } };
