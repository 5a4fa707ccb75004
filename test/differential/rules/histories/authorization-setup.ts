// Stores the objects that authorizers read, and observes their decisions.

export const rbacGroup = 'rbac.authorization.k8s.io';

export const rbacCollectionOf = ({ kind, metadata: { namespace } }) =>
  `/apis/${rbacGroup}/v1/${namespace ? `namespaces/${namespace}/` : ''}${kind.toLowerCase()}s`;

/** Returns a Role, or a ClusterRole if `metadata` has no namespace. */
export const role = (metadata, rules) => ({
  kind: metadata.namespace ? 'Role' : 'ClusterRole',
  metadata,
  rules,
});

export const binding = (metadata, roleRef, subjects) => ({
  kind: `${role(metadata).kind}Binding`,
  metadata,
  roleRef,
  subjects,
});

/** Updates an object if its immutable fields allow that, and otherwise recreates it. */
export async function replace(session, collection, body) {
  const path = `${collection}/${body.metadata.name}`;
  if ((await session.send({ method: 'PUT', path, body })).code < 300) return;
  await remove(session, path);
  await session.setUp('POST', collection, body);
}

export async function remove(session, path) {
  await session.send({ method: 'PATCH', path, body: { metadata: { finalizers: null } } });
  await session.send({ method: 'DELETE', path, body: { gracePeriodSeconds: 0 } });
}

/** Converts a name such as `deployments.apps/scale` to the attributes of an access review. */
export function parseResource(text) {
  const [, resource, group, subresource] = /^([^./]+)\.?([^/]*)\/?(.*)$/.exec(text);
  return { resource, group, subresource };
}

const accessReview = ({ name, groups }, attributes) => ({
  method: 'POST',
  path: '/apis/authorization.k8s.io/v1/subjectaccessreviews',
  body: {
    spec: {
      user: name,
      groups,
      [attributes.path ? 'nonResourceAttributes' : 'resourceAttributes']: attributes,
    },
  },
});

export const waitForAccess = (session, user, attributes) =>
  session.waitFor(
    accessReview(user, { verb: 'get', ...attributes }),
    ({ body }) => body.status.allowed,
  );

/** Waits until the authorizer has seen the earlier writes to all four kinds of RBAC. */
export async function waitForRbac(session) {
  for (const namespace of ['default', undefined]) {
    const name = crypto.randomUUID();
    const metadata = { name: 'marker', namespace };
    const marker = role(metadata, [{ verbs: ['get'], apiGroups: [''], resources: [name] }]);
    const grant = binding(metadata, { kind: marker.kind, name: 'marker' }, [
      { kind: 'User', name },
    ]);
    for (const object of [marker, grant]) await replace(session, rbacCollectionOf(object), object);
    await waitForAccess(session, { name }, { resource: name, namespace });
  }
}

/** Observes the code of a response, its error, and the status of a review or TokenRequest. */
export async function observeDecision(session, input, request) {
  const { lines, ...rest } = await session.observe(input, request);
  const hasDecision = /Review$|^TokenRequest$/.test(rest.response.body.kind);
  const isCompared = (line) =>
    !/^(response|items) /.test(line) || (hasDecision && line.startsWith('response .status'));
  return { ...rest, lines: lines.filter(isCompared) };
}

export const observeAccess = (session, user, attributes, context) =>
  observeDecision(session, `review ${JSON.stringify([user, attributes])}`, {
    ...accessReview(user, attributes),
    context,
  });
