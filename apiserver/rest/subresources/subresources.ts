// Dispatches subresource requests. Subresources that are views of the parent object are defined by
// UpdateRules, and the others have their own handlers.
import { copyField, getObject } from '../../apimachinery/field-accessors.js';
import { ownValue } from '../../apimachinery/json/json.js';
import { ApiError, methodNotSupported } from '../../apimachinery/api-error.js';
import { get } from '../verbs/get.js';
import { patch } from '../verbs/patch.js';
import type { RestRequest, RestReply } from '../rest-request.js';
import type { RestDeps } from '../rest-deps.js';
import type { UpdateRules } from '../update-pipeline.js';
import { update } from '../verbs/update.js';
import { bindPod } from './binding.js';
import { evict } from './eviction.js';
import { connect } from './connect.js';
import { ephemeralContainersRules, resizeRules } from './pod-resize-ephemeral-containers.js';
import { scale } from './scale.js';
import { statusRules, resetAllExcept } from './status.js';
import { createToken } from './token-request.js';
import {
  populateConditionTimestamps,
  validateApproval,
} from '../../kinds/certificates/certificate-signing-request.js';
import { validateNamespaceFinalizers } from '../../kinds/core/namespace.js';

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
