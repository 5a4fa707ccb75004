// Type-checks the expressions of each ValidatingAdmissionPolicy against the schemas of the
// resources that it matches, and writes the warnings to `status.typeChecking`. Equivalent to
// kube-controller-manager's validatingadmissionpolicy-status-controller.
import { types, type Type } from '../cel/checker/types.js';
import { compile, CompileError, type Declared } from '../cel/environment.js';
import { Pace } from '../cel/compile-budget.js';
import { policyExpressions } from '../cel/policy-expressions.js';
import { declaredType } from '../cel/schema/declared-type.js';
import { parseApiVersion, type JsonObject, type KubeObject } from '../apimachinery/kube-object.js';
import type { Resource } from '../kinds/resource.js';
import {
  child,
  children,
  ensure,
  integer,
  text,
  textMap,
  texts,
} from '../kinds/validation/field-accessors.js';
import { cacheOf, type RestDeps } from '../rest/rest-deps.js';
import { inform } from '../storage/informer.js';
import { inLaterTurns, laterTurn } from '../../runtime/scheduler/yield.js';
import { typeOf } from '../schema/compile-type.js';
import type { ControllerContext } from './framework/types.js';
import { controllerClient, refOf, unlessGone } from './framework/client.js';
import { WorkQueue } from './framework/work-queue.js';

const kindsMax = 10;

export async function startPolicyTypeChecks(context: ControllerContext): Promise<void> {
  const { rest } = context;
  const policies = rest.catalog.find(
    'admissionregistration.k8s.io',
    'v1',
    'validatingadmissionpolicies',
  );
  if (policies === undefined) return;
  const client = controllerClient(rest, 'validatingadmissionpolicy-status-controller');
  const check = async (name: string): Promise<void> => {
    const policy = (await cacheOf(rest, policies).get(name, { type: 'fresh' }))?.read();
    if (policy === undefined || isChecked(policy)) return;
    const generation = policy.metadata.generation;
    const expressionWarnings = await warningsOf(rest, child(policy, 'spec') ?? {});
    const tell = (now: KubeObject): boolean => {
      if (now.metadata.generation !== generation || isChecked(now)) return false;
      const status = ensure(now, 'status');
      status['observedGeneration'] = generation ?? null;
      status['typeChecking'] = expressionWarnings.length === 0 ? {} : { expressionWarnings };
      return true;
    };
    await unlessGone(
      client.change(refOf(policies, undefined, name), tell, { subresource: 'status' }),
    );
  };
  const queue = new WorkQueue(check, context, 1);
  await inform({
    ...context,
    cache: () => cacheOf(rest, policies),
    tell: ({ path, after }) => {
      if (after !== undefined) queue.add(path, path);
    },
  }).synced;
}

const isChecked = ({ metadata, ...policy }: KubeObject): boolean =>
  (metadata.generation ?? 0) <= integer(child(policy, 'status'), 'observedGeneration');

async function warningsOf(rest: RestDeps, spec: JsonObject): Promise<JsonObject[]> {
  const { apiVersion = '', kind = '' } = textMap(spec, 'paramKind');
  const { group, version } = parseApiVersion(apiVersion);
  const params = typeOfKind(rest, rest.catalog.findKind(group, version, kind));
  const kinds: { readonly kind: string; readonly declared: Declared }[] = [];
  for (const resource of kindsOf(rest, spec)) {
    const object = typeOfKind(rest, resource);
    const variables = { object, oldObject: object, params };
    const expressions = policyExpressions(children(spec, 'variables'), true, { variables });
    kinds.push({
      kind: `${resource.group}/${resource.version}, Kind=${resource.kind}`,
      declared: (await inLaterTurns(expressions)).declared,
    });
  }
  const warnings: JsonObject[] = [];
  const pace = new Pace();
  for (const [index, validation] of children(spec, 'validations').entries())
    for (const field of ['expression', 'messageExpression']) {
      const written = text(validation, field);
      if (written === '') continue;
      const found: string[] = [];
      for (const { kind, declared } of kinds) {
        if (pace.isOver(written)) await laterTurn();
        const mistakes = mistakesOf(written, declared);
        if (mistakes !== undefined) found.push(`${kind}: ${mistakes}\n`);
      }
      if (found.length === 0) continue;
      warnings.push({
        fieldRef: `spec.validations[${index}].${field}`,
        warning: found.join('\n'),
      });
    }
  return warnings;
}

function mistakesOf(written: string, declared: Declared): string | undefined {
  try {
    compile(written, declared);
    return undefined;
  } catch (error) {
    if (error instanceof CompileError) return error.message;
    throw error;
  }
}

const typeOfKind = (rest: RestDeps, resource: Resource | undefined): Type =>
  resource === undefined
    ? types.dyn
    : declaredType(typeOf(resource.schema, rest.types), resource.kind);

/** Returns the resources that the policy names explicitly. Wildcards are not type-checked. */
function kindsOf({ catalog }: RestDeps, spec: JsonObject): readonly Resource[] {
  const found = new Set<Resource>();
  for (const rule of children(spec, 'matchConstraints', 'resourceRules')) {
    const [groups, versions] = [texts(rule, 'apiGroups'), texts(rule, 'apiVersions')];
    if ([...groups, ...versions].includes('*')) continue;
    const plurals = texts(rule, 'resources').filter((name) => !/[*/]/.test(name));
    const places = groups.flatMap((group) => versions.map((version) => ({ group, version })));
    for (const { group, version } of places)
      for (const plural of plurals) {
        const resource = catalog.find(group, version, plural);
        if (resource !== undefined) found.add(resource);
        if (found.size === kindsMax) return inOrder(found);
      }
  }
  return inOrder(found);
}

const inOrder = (resources: ReadonlySet<Resource>): readonly Resource[] => {
  const nameOf = ({ group, version, kind }: Resource): string => [group, version, kind].join('\0');
  return [...resources].sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
};
