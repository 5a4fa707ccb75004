// Type-checks the expressions of each ValidatingAdmissionPolicy against the schemas of the
// resources that it matches, and writes the warnings to `status.typeChecking`. Equivalent to
// kube-controller-manager's validatingadmissionpolicy-status-controller.
import { types, type Type } from '../cel/checker/types.js';
import { compile, CompileError, type CelDeclarations } from '../cel/environment.js';
import { CompileBudget } from '../cel/compile-budget.js';
import { compilePolicyVariables } from '../cel/policy-expressions.js';
import { declaredTypeToCel } from '../cel/schema/declared-type.js';
import { parseApiVersion, type JsonObject, type KubeObject } from '../apimachinery/kube-object.js';
import type { Resource } from '../kinds/resource.js';
import {
  getObject,
  getObjects,
  getOrCreateObject,
  getInt,
  getString,
  getStringMap,
  getStrings,
} from '../kinds/validation/field-accessors.js';
import { cacheOf, type RestDeps } from '../rest/rest-deps.js';
import { startInformer } from '../storage/informer.js';
import { runIncrementally, yieldToEventLoop } from '../../runtime/scheduler/yield.js';
import { typeOf } from '../schema/compile-type.js';
import type { ControllerContext } from './framework/types.js';
import { controllerClient, objectRef, ignoreNotFoundOrConflict } from './framework/client.js';
import { WorkQueue } from './framework/work-queue.js';

const maxCheckedKinds = 10;

export async function startAdmissionPolicyStatus(context: ControllerContext): Promise<void> {
  const { deps } = context;
  const policies = deps.resources.find(
    'admissionregistration.k8s.io',
    'v1',
    'validatingadmissionpolicies',
  );
  if (policies === undefined) return;
  const client = controllerClient(deps, 'validatingadmissionpolicy-status-controller');
  const check = async (name: string): Promise<void> => {
    const policy = (await cacheOf(deps, policies).get(name, { type: 'fresh' }))?.read();
    if (policy === undefined || isChecked(policy)) return;
    const generation = policy.metadata.generation;
    const expressionWarnings = await computeWarnings(deps, getObject(policy, 'spec') ?? {});
    const updateStatus = (current: KubeObject): boolean => {
      if (current.metadata.generation !== generation || isChecked(current)) return false;
      const status = getOrCreateObject(current, 'status');
      status['observedGeneration'] = generation ?? null;
      status['typeChecking'] = expressionWarnings.length === 0 ? {} : { expressionWarnings };
      return true;
    };
    await ignoreNotFoundOrConflict(
      client.change(objectRef(policies, undefined, name), updateStatus, { subresource: 'status' }),
    );
  };
  const queue = new WorkQueue(check, context, 1);
  await startInformer({
    ...context,
    cache: () => cacheOf(deps, policies),
    onChange: ({ path, after }) => {
      if (after !== undefined) queue.add(path, path);
    },
  }).synced;
}

const isChecked = ({ metadata, ...policy }: KubeObject): boolean =>
  (metadata.generation ?? 0) <= getInt(getObject(policy, 'status'), 'observedGeneration');

async function computeWarnings(deps: RestDeps, spec: JsonObject): Promise<JsonObject[]> {
  const { apiVersion = '', kind = '' } = getStringMap(spec, 'paramKind');
  const { group, version } = parseApiVersion(apiVersion);
  const params = typeOfKind(deps, deps.resources.findKind(group, version, kind));
  const kinds: { readonly kind: string; readonly declared: CelDeclarations }[] = [];
  for (const resource of matchedResources(deps, spec)) {
    const object = typeOfKind(deps, resource);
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

const typeOfKind = (deps: RestDeps, resource: Resource | undefined): Type =>
  resource === undefined
    ? types.dyn
    : declaredTypeToCel(typeOf(resource.schema, deps.types), resource.kind);

/** Returns the resources that the policy names explicitly. Wildcards are not type-checked. */
function matchedResources({ resources }: RestDeps, spec: JsonObject): readonly Resource[] {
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
