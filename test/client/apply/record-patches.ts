// Records the patches that kubectl sends to kube-apiserver. Both must be in KUBE_BIN_DIR.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { realBinary, withRealServer } from '../../differential/fields/servers.ts';
import { widgetCrd } from '../../support/objects/owners.ts';
import { until } from '../../support/until.ts';
import { combinationsOf, fields, manifestOf, recordingFile } from './patch-cases.ts';

const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';

/** Returns the patch for each object's name, without the annotation, from kubectl's log. */
function applyWithKubectl(kubeconfig, items) {
  const cacheFlag = `--cache-dir=${join(dirname(kubeconfig), 'cache')}`;
  // With OpenAPI, kubectl parses the whole document again for each object.
  const { stderr, status } = spawnSync(
    join(dirname(realBinary), 'kubectl'),
    [
      'apply',
      '-f-',
      '-v=9',
      '--validate=false',
      '--openapi-patch=false',
      `--kubeconfig=${kubeconfig}`,
      cacheFlag,
    ],
    {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
      encoding: 'utf8',
      maxBuffer: 2 ** 28,
    },
  );
  // The server rejects some of the patches.
  assert(status <= 1, stderr);
  const requests = stderr.matchAll(/"Request Body" body=("\{.*")[^]*?\/(case-[\d-]+)\?/g);
  return new Map(
    Array.from(requests, ([, body, name]) => {
      const patch = JSON.parse(JSON.parse(body));
      delete patch.metadata?.annotations;
      if (JSON.stringify(patch.metadata) === '{}') delete patch.metadata;
      return [name, patch];
    }),
  );
}

async function recordField(api, kubeconfig, field, prefix) {
  const liveObjects = [];
  const items = [];
  for (const [index, { previous, desired, live }] of combinationsOf(field).entries()) {
    const name = `${prefix}-${index}`;
    const annotations = { [lastApplied]: JSON.stringify(manifestOf(field, previous, { name })) };
    const object = manifestOf(field, live, { name, annotations });
    const root = object.apiVersion === 'v1' ? '/api/v1' : `/apis/${object.apiVersion}`;
    const { code, json } = await api.post(
      `${root}/namespaces/default/${object.kind.toLowerCase()}s`,
      object,
    );
    assert.equal(code, 201, json.message);
    const metadata = { name: 'web', finalizers: json.metadata.finalizers };
    liveObjects[live] = JSON.stringify({ ...json, metadata });
    items.push(manifestOf(field, desired, { name }));
  }
  const sent = applyWithKubectl(kubeconfig, items);
  const texts = items.map(({ metadata }) => JSON.stringify(sent.get(metadata.name)));
  const patches = [...new Set(texts)];
  return { liveObjects, patches, patchIndexes: texts.map((text) => patches.indexOf(text)) };
}

await withRealServer(async (api, _release, _restart, kubeconfig) => {
  await api.post('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', widgetCrd);
  await until(async () => (await api.get('/apis/example.com/v1/widgets')).code === 200);
  const recording = {};
  for (const [index, [title, field]] of Object.entries(fields).entries())
    recording[title] = await recordField(api, kubeconfig, field, `case-${index}`);
  writeFileSync(recordingFile, JSON.stringify(recording));
});
