// Dispatches subresource requests. Subresources that are views of the parent object are defined by
// UpdateRules, and the others have their own handlers.
import { copyField, getObject } from '../../apimachinery/field-accessors.ts';
import { ownValue } from '../../apimachinery/json/json.ts';
import { ApiError, methodNotSupported } from '../../apimachinery/api-error.ts';
import { get } from '../verbs/get.ts';
import { patch } from '../verbs/patch.ts';
import type { RestRequest, RestReply } from '../rest-request.ts';
import type { RestDeps } from '../rest-deps.ts';
import type { UpdateRules } from '../update-pipeline.ts';
import { update } from '../verbs/update.ts';
import { bindPod } from './binding.ts';
import { evict } from './eviction.ts';
import { connect } from './connect.ts';
import { ephemeralContainersRules, resizeRules } from './pod-resize-ephemeral-containers.ts';
import { scale } from './scale.ts';
import { statusRules, resetAllExcept } from './status.ts';
import { createToken } from './token-request.ts';
import {
  populateConditionTimestamps,
  validateApproval,
} from '../../kinds/certificates/certificate-signing-request.ts';
import { validateNamespaceFinalizers } from '../../kinds/core/namespace.ts';

type Handler = (deps: RestDeps, request: RestRequest) => Promise<RestReply>;

const handlers: Readonly<Record<string, Handler>> = {
  status: (deps, request) => handleView(deps, request, statusRules(deps, request.resource)),
  approval: (deps, request) => handleView(deps, request, approvalRules),
  finalize: (deps, request) => handleView(deps, request, finalizeRules),
  ephemeralcontainers: (deps, request) => handleView(deps, request, ephemeralContainersRules),
  resize: (deps, request) => handleView(deps, request, resizeRules),
  scale,
  binding: bindPod,
  eviction: evict,
  token: createToken,
  log: connect,
  exec: connect,
  attach: connect,
  portforward: connect,
  proxy: connect,
};

export async function handleSubresource(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const { resource, subresource: name = '', verb } = request;
  const subresource = ownValue(resource.subresources, name);
  const handler = ownValue(handlers, name);
  if (subresource === undefined || handler === undefined) {
    throw new ApiError(404, 'NotFound', 'the server could not find the requested resource');
  }
  const verbs: readonly string[] = subresource.verbs;
  if (!verbs.includes('connect') && !verbs.includes(verb)) {
    throw methodNotSupported({ group: resource.group, plural: `${resource.plural}/${name}` }, verb);
  }
  return handler(deps, request);
}

async function handleView(
  deps: RestDeps,
  request: RestRequest,
  rules: UpdateRules,
): Promise<RestReply> {
  switch (request.verb) {
    case 'get':
      return get(deps, request);
    case 'update':
      return update(deps, request, rules);
    case 'patch':
      return patch(deps, request, rules);
    default:
      throw methodNotSupported(request.resource, request.verb);
  }
}

// certificatesigningrequests/approval: only the conditions change here.

const approvalRules: UpdateRules = {
  isolate: (next, old) => {
    resetAllExcept(next, old, ['status']);
    const status = { ...getObject(old, 'status') };
    copyField(status, getObject(next, 'status'), 'conditions');
    next['status'] = status;
  },
  prepare: ({ now }, next, old) => {
    populateConditionTimestamps(next, old, now);
  },
  validate: ({ deps }, next, old) => validateApproval(next, old, deps.release),
  isMain: false,
  ownership: 'record',
};

// namespaces/finalize is the only way to change spec.finalizers. Removing the last one from a
// terminating namespace deletes the namespace.

const finalizeRules: UpdateRules = {
  isolate: (next, old) => {
    resetAllExcept(next, old, ['spec']);
  },
  validate: ({ deps }, next) => validateNamespaceFinalizers(next, deps.release),
  isMain: false,
  ownership: 'record',
};
