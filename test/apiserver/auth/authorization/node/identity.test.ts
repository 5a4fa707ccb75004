import { fullAuthority } from '../../../../../apiserver/auth/authorization/authorizer.ts';
import { NodeAuthorizer } from '../../../../../apiserver/auth/authorization/node/node-authorizer.ts';
import { attributesOf, userOf } from '../../attributes.ts';
import { createInformerDeps } from '../../informer-deps.ts';

it.each([
  ['system:node:a', 'system:nodes', true],
  ['system:node:a', 'dev', false],
  ['not:system:node:a', 'system:nodes', false],
  ['system:node:', 'system:nodes', false],
])('the user %s in %s has the permissions of a node: %s', (name, group, expected) => {
  for (const line of ['list services', 'get /api']) {
    const request = attributesOf(line, userOf(name, [group]));
    expect(new NodeAuthorizer(fullAuthority).authorize(request).allowed).toBe(expected);
    expect(new NodeAuthorizer([]).authorize(request).allowed).toBe(false);
  }
});

it.each(['volumeattachments.storage.k8s.io', 'resourceslices.resource.k8s.io'])(
  'a node waits for the first sync, and can then read its own %s',
  async (resource) => {
    const [authorizer, deps] = [new NodeAuthorizer([]), createInformerDeps()];
    const get = (node) =>
      authorizer.authorize(
        attributesOf(`get ${resource} x`, userOf(`system:node:${node}`, ['system:nodes'])),
      );
    authorizer.start(deps);
    await expect(get('')).resolves.toEqual({
      allowed: false,
      reason: 'unknown node for user "system:node:"',
    });
    deps.set(resource.split('.')[0], 'x', { spec: { nodeName: 'a' } });
    expect([get('a').allowed, get('b').allowed]).toEqual([true, false]);
    deps.set(resource.split('.')[0], 'x', undefined);
    expect(get('a').allowed).toBe(false);
  },
);
