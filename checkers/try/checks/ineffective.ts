// Finds settings that the server accepts, but that do not have their intended effect.
import {
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.js';
import type { Resource } from '../../../apiserver/kinds/resource.js';
import { serviceVariable } from '../../../simulation/behaviors/environment.js';
import { containersOf } from '../../../simulation/behaviors/plan.js';
import type { TryProblem } from '../problem.js';
import { dataKeysOf } from './references.js';
import type { Subject } from './subject.js';
import { correctTypo } from './suggest.js';

/** Reports the Warning headers of the user's writes since `sinceMs`. */
export function* checkServerWarnings({ entry }: Subject, sinceMs: number): Iterable<TryProblem> {
  const requests = entry.writes
    .map(({ request }) => request)
    .filter((it) => it.startedAtMs > sinceMs);
  for (const text of new Set(requests.flatMap(({ warnings }) => warnings))) {
    // A Warning header has only text, and Kubernetes words its deprecations in these ways.
    const isDeprecation = /deprecated|non-functional|no longer supported/i.test(text);
    const cause = { type: 'retired-api', isDeprecation } as const;
    yield { rule: 'server-warning', message: `the server warned: ${text}`, cause };
  }
}

/** With PATH, the cluster calls no webhook. Those behind a Service run in simulated Pods anyway. */
export function* checkWebhookUrls({ entry, object }: Subject): Iterable<TryProblem> {
  const conversion =
    entry.type === 'CustomResourceDefinition'
      ? getObject(object, 'spec', 'conversion', 'webhook')
      : undefined;
  const webhooks = entry.type.endsWith('WebhookConfiguration')
    ? getObjects(object, 'webhooks')
    : [conversion];
  for (const url of webhooks.flatMap((it) => getString(it, 'clientConfig', 'url') || []))
    yield {
      rule: 'webhook-not-called',
      message: `the webhook at ${url} was not called`,
      cause: { type: 'webhook-url' },
    };
}

/** A kubelet replaces `$(NAME)` only with a variable that is defined earlier. `$$` escapes it. */
export function* checkVariables(subject: Subject): Iterable<TryProblem> {
  const { pod, namespace } = subject;
  for (const [{ name, env = [], envFrom = [], command = [], args = [] }] of pod
    ? containersOf(pod)
    : []) {
    const sources = envFrom.map(({ prefix = '', configMapRef, secretRef }) => {
      const kind = configMapRef ? 'ConfigMap' : 'Secret';
      return {
        prefix,
        object: subject.find(kind, namespace, (configMapRef ?? secretRef)?.name ?? ''),
      };
    });
    const imported = sources.flatMap(({ prefix, object }) =>
      dataKeysOf(object).map((key) => prefix + key),
    );
    const names = env.map((variable) => variable.name);
    const texts = [
      ...env.map(({ value = '' }, index) => ({
        value,
        index,
        where: `variable ${names[index] ?? ''}`,
      })),
      ...[...command, ...args].map((value) => ({
        value,
        index: env.length,
        where: 'the arguments',
      })),
    ];
    for (const { value, index, where } of texts)
      for (const [, used] of value.matchAll(/\$(?:\$|\(([\w.-]+)\))/g)) {
        const earlier = [...imported, ...names.slice(0, index)];
        if (used === undefined || earlier.includes(used) || serviceVariable.test(used)) continue;
        const isLater = names.includes(used);
        // A shell's command substitution, such as `$(hostname)`, is in lower case.
        if (!isLater && !/^[A-Z_][A-Z\d_]*$/.test(used)) continue;
        const intended = correctTypo(used, earlier);
        let advice = intended === undefined ? '' : `; did you mean $(${intended})?`;
        if (isLater) advice = `; ${used} must be defined before it is used`;
        const isMistake = isLater || intended !== undefined;
        const hasUnknownSource = sources.some(({ object }) => object === undefined);
        yield {
          rule: 'variable-not-expanded',
          message: `$(${used}) stays as typed in ${where} of container ${name}`,
          advice,
          cause: { type: 'unset-variable', isMistake, hasUnknownSource },
        };
      }
  }
}

/** The resources that the group `extensions` served until Kubernetes 1.16 or 1.22. */
const formerExtensions = [
  'daemonsets',
  'deployments',
  'horizontalpodautoscalers',
  'ingresses',
  'jobs',
  'networkpolicies',
  'replicasets',
  'replicationcontrollers',
];

/** Finds RBAC rules that name a resource in the wrong group, or by a misspelled name. */
export function* checkRoleRules(
  subject: Subject,
  served: readonly Resource[],
): Iterable<TryProblem> {
  if (subject.entry.type !== 'Role' && subject.entry.type !== 'ClusterRole') return;
  const builtIn = served.filter(({ isCustom }) => isCustom !== true);
  const isGranted = ({ group, plural }: Resource): boolean =>
    [...subject.history.list('Role'), ...subject.history.list('ClusterRole')]
      .flatMap(({ isUserCreated, isGone, object }) =>
        isUserCreated && (!isGone || object === subject.object) ? getObjects(object, 'rules') : [],
      )
      .some(
        (rule) =>
          getStrings(rule, 'apiGroups').some((it) => it === group || it === '*') &&
          getStrings(rule, 'resources').some((it) => it.split('/')[0] === plural || it === '*'),
      );
  for (const rule of getObjects(subject.object, 'rules')) {
    const groups = getStrings(rule, 'apiGroups');
    // Any other group may be that of a CRD, whose resources are unknown.
    const isKnown = (group: string): boolean =>
      group !== '*' &&
      (!/^[\w-]+(\.[\w-]+)+$/.test(group) || builtIn.some((it) => it.group === group));
    if (!groups.every(isKnown)) continue;
    for (const [name = ''] of getStrings(rule, 'resources').map((it) => it.split('/'))) {
      const inGroups = served.filter(({ group }) => groups.includes(group));
      if (inGroups.some(({ plural }) => plural === name)) continue;
      const sameNamed = served.filter(({ plural }) => plural === name);
      const isMisspelled = ({ plural, singular }: Resource): boolean =>
        name.toLowerCase() === singular || correctTypo(name, [plural]) !== undefined;
      const intended = sameNamed.length > 0 ? sameNamed : inGroups.filter(isMisspelled);
      const [first] = intended;
      if (first === undefined || intended.some(isGranted)) continue;
      const isDeprecation = groups.includes('extensions') && formerExtensions.includes(name);
      yield {
        rule: 'rule-grants-nothing',
        message: `the group ${groups.map((it) => `"${it}"`).join(' or ')} has no resource ${name}, and no other rule grants it`,
        advice: `; did you mean ${first.plural} in the group "${first.group}"?`,
        cause: { type: 'retired-api', isDeprecation },
      };
    }
  }
}
