import { useFiles } from '../../support/use-files.ts';
import { validate } from './check.ts';

const service =
  '{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80, a: 1}]}}';

it.each([
  ['unknown-field:retired/web.yaml', ['broken.yaml', 'deploy/web.yaml']],
  ['unknown-field:retired', ['broken.yaml', 'deploy/web.yaml']],
  ['unknown-field:retired/*', ['broken.yaml', 'deploy/web.yaml']],
  ['unknown-field:deploy/web.yaml', ['broken.yaml', 'retired/web.yaml']],
  ['unknown-field:./deploy/*', ['broken.yaml', 'retired/web.yaml']],
  ['unknown-field:deploy/*', ['broken.yaml', 'deploy/web.yaml', 'retired/web.yaml']],
  ['unknown-field:svc/web', ['broken.yaml']],
  ['syntax:broken.yaml', ['deploy/web.yaml', 'retired/web.yaml']],
])('the pattern %s leaves the findings of %j', async (ignore, files) => {
  useFiles({
    'broken.yaml': 'apiVersion: v1\nkind: Pod\nmetadata: {{ a }}\n',
    'deploy/web.yaml': service,
    'retired/web.yaml': service,
  });
  expect((await validate({ ignore })).diagnostics.map(({ file }) => file)).toEqual(files);
});
