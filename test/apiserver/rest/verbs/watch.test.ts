import { expect, it } from '@jest/globals';
import { onTestFinished } from '../../../support/cleanup.js';
import { RestFixture } from '../../../support/servers/rest-fixture.js';

it('a watch of a name with the characters of a selector sees only that object', async () => {
  const fixture = await new RestFixture().open();
  onTestFinished(() => fixture.close());
  const roles = { group: 'rbac.authorization.k8s.io', resource: 'roles' };
  const watch = await fixture.watch({ ...roles, name: 'a=b,c' });
  for (const name of ['abc', 'a=b,c'])
    await fixture.create({ ...roles, body: { metadata: { name } } });
  await fixture.settle();
  expect(watch.lines).toEqual(['ADDED a=b,c']);
});
