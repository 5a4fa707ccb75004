import { expect, it } from '@jest/globals';
import { fullAuthority } from '../../../../../apiserver/auth/authorization/authorizer.js';
import { NodeAuthorizer } from '../../../../../apiserver/auth/authorization/node/node-authorizer.js';
import { attributesOf, userOf } from '../../attributes.js';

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
