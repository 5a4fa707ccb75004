// pods/binding sets spec.nodeName once and adds the PodScheduled condition. The legacy `bindings`
// resource does the same, with the Pod's name in the body.
import { andThen } from '../../../runtime/concurrency/maybe-promise.ts';
import { conflict, badRequest, methodNotSupported } from '../../apimachinery/api-error.ts';
import {
  invalidObject,
  invalid,
  required,
  type FieldError,
  unsupported,
} from '../../apimachinery/validation/field-error.ts';
import { stringOrEmpty, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.ts';
import { setPodCondition } from '../../kinds/core/pod/set-condition.ts';
import type { Resource } from '../../kinds/resource.ts';
import {
  getObject,
  getObjects,
  getOrCreateObject,
  getString,
} from '../../apimachinery/field-accessors.ts';
import { validateDns1123Subdomain } from '../../apimachinery/validation/names.ts';
import type { Release } from '../../releases/release.ts';
import { checkParentName } from '../read-body.ts';
import { withRequestChanges, type RestReply, createdReply } from '../rest-request.ts';
import { createWriteContext, writeOptions, type WriteContext } from '../write-context.ts';
import {
  uidMismatch,
  prepareUpdate,
  withPreconditions,
  type UpdateRules,
} from '../update-pipeline.ts';
import { createActionHandler, type Admitted } from './action.ts';

const bindingKind = {
  gvk: { group: '', version: 'v1', kind: 'Binding' },
  schemaName: 'io.k8s.api.core.v1.Binding',
};

const rules: UpdateRules = {
  isolate: () => undefined,
  validate: () => [],
  isMain: false,
  ownership: 'none',
  hasOwnAdmission: true,
  hasFixedGeneration: true,
};

export const bindPod = createActionHandler({
  kind: bindingKind,
  prepare: ({ deps, request }, binding) => {
    if (request.subresource !== undefined) checkParentName(request, binding, 'Binding');
    const { name = '' } = binding.metadata;
    if (name === '') throw badRequest('Name parameter required.');
    checkTarget(name, getObject(binding, 'target') ?? {}, deps.release);
  },
  act: (write, admitted) => bind(toPodWrite(write), admitted),
});

/** Turns a POST to `bindings` into one to pods/binding. */
function toPodWrite(write: WriteContext): WriteContext {
  const { deps, request, parameters } = write;
  if (request.subresource !== undefined) return write;
  const resource = deps.resources.find('', 'v1', 'pods');
  if (resource === undefined) throw methodNotSupported(request.resource, request.verb);
  const podRequest = withRequestChanges(request, { resource, subresource: 'binding' });
  return createWriteContext(deps, podRequest, parameters);
}

async function bind(write: WriteContext, { body, preconditions }: Admitted): Promise<RestReply> {
  const { request, resource, storage, parameters } = write;
  const { name = '', labels, annotations } = body.metadata;
  const location = storage.locate(request.namespace, name);
  await storage.guaranteedUpdate(location, writeOptions(request, parameters), (current) => {
    const { object: old } = current;
    checkPreconditions(resource, old, body.metadata);
    // The stages modify only the top level of the metadata and the spec.
    const metadata = { ...old.metadata };
    const next = { ...old, metadata, spec: { ...getObject(old, 'spec') } };
    assign(next, getString(body, 'target', 'name'), write);
    if (annotations !== undefined)
      metadata.annotations = { ...metadata.annotations, ...annotations };
    if (labels !== undefined && write.deps.release.isEnabled('PodTopologyLabelsAdmission'))
      metadata.labels = { ...metadata.labels, ...labels };
    return andThen(prepareUpdate(write, current, next, rules), (outcome) =>
      withPreconditions(outcome, preconditions),
    );
  });
  return createdReply;
}

/** Ensures that this is the Pod that the scheduler saw, not a recreated Pod of the same name. */
function checkPreconditions(
  resource: Resource,
  old: KubeObject,
  options: KubeObject['metadata'],
): void {
  const { name = '', uid = '', resourceVersion = '' } = old.metadata;
  if (options.uid !== undefined && options.uid !== uid) {
    throw conflict(resource, name, uidMismatch(options.uid, uid));
  }
  if (options.resourceVersion !== undefined && options.resourceVersion !== resourceVersion) {
    throw conflict(
      resource,
      name,
      `Precondition failed: ResourceVersion in precondition: ${options.resourceVersion}, ResourceVersion in object meta: ${resourceVersion}`,
    );
  }
}

function checkTarget(name: string, target: JsonObject, release: Release): void {
  const errors: FieldError[] = [];
  const { kind = '', name: nodeName = '' } = target;
  if (kind !== '' && kind !== 'Node') {
    errors.push(unsupported('target.kind', kind, ['Node', '<empty>']));
  }
  if (nodeName === '') errors.push(required('target.name'));
  else if (release.hasRule(37))
    for (const problem of validateDns1123Subdomain(stringOrEmpty(nodeName)))
      errors.push(invalid('target.name', nodeName, problem));
  if (errors.length > 0) throw invalidObject({ group: '', kind: 'Binding' }, name, errors);
}

/** The resource named in conflict errors. */
const bindings = { group: '', plural: 'pods/binding' };

function assign(pod: KubeObject, nodeName: string, { deps, now }: WriteContext): void {
  const { name = '' } = pod.metadata;
  const why = unbindableReason(pod);
  if (why !== undefined) throw conflict(bindings, name, `pod ${name} ${why}`);
  getOrCreateObject(pod, 'spec')['nodeName'] = nodeName;
  const status = { ...getObject(pod, 'status') };
  if (deps.release.hasRule('ClearingNominatedNodeNameAfterBinding'))
    delete status['nominatedNodeName'];
  pod['status'] = status;
  setPodCondition(pod, 'PodScheduled', now);
}

function unbindableReason(pod: KubeObject): string | undefined {
  if (pod.metadata.deletionTimestamp !== undefined)
    return 'is being deleted, cannot be assigned to a host';
  const assigned = getString(pod, 'spec', 'nodeName');
  if (assigned !== '') return `is already assigned to node "${assigned}"`;
  return getObjects(pod, 'spec', 'schedulingGates').length > 0
    ? 'has non-empty .spec.schedulingGates'
    : undefined;
}
