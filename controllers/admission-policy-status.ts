// Type-checks the expressions of each ValidatingAdmissionPolicy against the schemas of the
// resources that it matches, and writes the warnings to `status.typeChecking`. Equivalent to
// kube-controller-manager's validatingadmissionpolicy-status-controller.
import { types, type Type } from '../apiserver/cel/checker/types.ts';
import { compile, CompileError, type CelDeclarations } from '../apiserver/cel/environment.ts';
import { CompileBudget } from '../apiserver/cel/compile-budget.ts';
import { compilePolicyVariables } from '../apiserver/cel/policy-expressions.ts';
import { declaredTypeToCel } from '../apiserver/cel/schema/declared-type.ts';
import {
  parseApiVersion,
  type JsonObject,
  type KubeObject,
} from '../apiserver/apimachinery/kube-object.ts';
import type { Resource } from '../apiserver/kinds/resource.ts';
import {
  getObject,
  getObjects,
  getInt,
  getString,
  getStringMap,
  getStrings,
} from '../apiserver/apimachinery/field-accessors.ts';
import { runIncrementally, yieldToEventLoop } from '../runtime/scheduler/yield.ts';
import { typeOf } from '../apiserver/schema/compile-type.ts';
import type { ControllerContext } from './framework/types.ts';
import { controllerIdentity } from './framework/client.ts';
import type { ControllerApi } from './framework/controller-api.ts';
import type { ListerReconciler } from './framework/reconcile/reconciler.ts';
import { update } from './framework/reconcile/writes.ts';

const maxCheckedKinds = 10;

export const createAdmissionPolicyStatus = ({ api }: ControllerContext): ListerReconciler => ({
  kind: 'ValidatingAdmissionPolicy',
  identity: controllerIdentity('validatingadmissionpolicy-status-controller'),
  filter: (entry) => !isChecked(entry.read()),
  reconcile: async (policy) => {
    const expressionWarnings = await computeWarnings(api, getObject(policy, 'spec') ?? {});
    const status = {
      ...getObject(policy, 'status'),
      observedGeneration: policy.metadata.generation,
      typeChecking: expressionWarnings.length === 0 ? {} : { expressionWarnings },
    };
    return { writes: [update({ ...policy, status }, { subresource: 'status' })] };
  },
});

const isChecked = ({ metadata, ...policy }: KubeObject): boolean =>
  (metadata.generation ?? 0) <= getInt(getObject(policy, 'status'), 'observedGeneration');

async function computeWarnings(api: ControllerApi, spec: JsonObject): Promise<JsonObject[]> {
  const { apiVersion = '', kind = '' } = getStringMap(spec, 'paramKind');
  const { group, version } = parseApiVersion(apiVersion);
  const params = typeOfKind(api, api.resources.findKind(group, version, kind));
  const kinds: { readonly kind: string; readonly declared: CelDeclarations }[] = [];
  for (const resource of matchedResources(api, spec)) {
    const object = typeOfKind(api, resource);
    const variables = { object, oldObject: object, params };
    const expressions = compilePolicyVariables(getObjects(spec, 'variables'), true, { variables });
    kinds.push({
      kind: `${resource.group}/${resource.version}, Kind=${resource.kind}`,
      declared: (await runIncrementally(expressions)).declarations,
    });
  }
  const warnings: JsonObject[] = [];
  const compileBudget = new CompileBudget();
  for (const [index, validation] of getObjects(spec, 'validations').entries())
    for (const field of ['expression', 'messageExpression']) {
      const expression = getString(validation, field);
      if (expression === '') continue;
      const found: string[] = [];
      for (const { kind, declared } of kinds) {
        if (compileBudget.shouldYield(expression)) await yieldToEventLoop();
        const errors = compileErrors(expression, declared);
        if (errors !== undefined) found.push(`${kind}: ${errors}\n`);
      }
      if (found.length === 0) continue;
      warnings.push({
        fieldRef: `spec.validations[${index}].${field}`,
        warning: found.join('\n'),
      });
    }
  return warnings;
}

function compileErrors(expression: string, declared: CelDeclarations): string | undefined {
  try {
    compile(expression, declared);
    return undefined;
  } catch (error) {
    if (error instanceof CompileError) return error.message;
    throw error;
  }
}

const typeOfKind = (api: ControllerApi, resource: Resource | undefined): Type =>
  resource === undefined
    ? types.dyn
    : declaredTypeToCel(typeOf(resource.schema, api.types), resource.kind);

/** Returns the resources that the policy names explicitly. Wildcards are not type-checked. */
function matchedResources({ resources }: ControllerApi, spec: JsonObject): readonly Resource[] {
  const found = new Set<Resource>();
  for (const rule of getObjects(spec, 'matchConstraints', 'resourceRules')) {
    const [groups, versions] = [getStrings(rule, 'apiGroups'), getStrings(rule, 'apiVersions')];
    if ([...groups, ...versions].includes('*')) continue;
    const plurals = getStrings(rule, 'resources').filter((name) => !/[*/]/.test(name));
    const groupVersions = groups.flatMap((group) =>
      versions.map((version) => ({ group, version })),
    );
    for (const { group, version } of groupVersions)
      for (const plural of plurals) {
        const resource = resources.find(group, version, plural);
        if (resource !== undefined) found.add(resource);
        if (found.size === maxCheckedKinds) return sortResources(found);
      }
  }
  return sortResources(found);
}

const sortResources = (resources: ReadonlySet<Resource>): readonly Resource[] => {
  const nameOf = ({ group, version, kind }: Resource): string => [group, version, kind].join('\0');
  return [...resources].sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
};
