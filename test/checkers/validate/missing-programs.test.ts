import { chmodSync } from 'node:fs';
import { resolve } from 'node:path';
import { runCli } from '../../cli/in-process.ts';
import { useFiles } from '../../support/use-files.ts';
import { application, chart, check, validate } from './check.ts';

beforeEach(() => {
  process.env.PATH = '';
});

const configMap = '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}';
const plain = { 'plain.yaml': configMap };
const listed = { 'app/a.yaml': configMap, 'app/kustomization.yaml': 'resources: [a.yaml]' };
const overlay = { ...listed, 'app/kustomization.yaml': 'resources: [a.yaml]\nnamePrefix: a-' };
const flux = `apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: app, namespace: flux-system}
spec: {path: ./app, targetNamespace: a, sourceRef: {kind: GitRepository, name: flux-system}}
`;
const withValuesFile = {
  ...chart,
  'argo/web.yaml': application('web', 'path: web\n    helm: {valueFiles: [../env/prod.yaml]}'),
  'env/prod.yaml': 'port: 80000',
};

it.each([
  ['a chart', chart, '.', 'helm'],
  ["a chart's values", chart, 'web/values.yaml', 'helm'],
  ["an Application's values outside the chart", withValuesFile, 'env/prod.yaml', 'helm'],
  ['an overlay', overlay, '.', 'kubectl or kustomize'],
  ["an overlay's resource", overlay, 'app/a.yaml', 'kubectl or kustomize'],
  [
    'a file that Flux edits',
    { ...listed, 'cluster/app.yaml': flux },
    'app/a.yaml',
    'kubectl or kustomize',
  ],
])('a run on %s fails and names the program', async (_case, files, paths, program) => {
  useFiles({ ...plain, ...files });
  expect(await validate({ paths, ignore: 'not-built' })).toMatchObject({
    ok: false,
    errors: [expect.stringContaining(`needs ${program} on PATH`)],
  });
});

it.each([
  ['a kustomization that only lists files', listed, {}],
  ['a remote chart', { 'a.yaml': application('a', 'chart: a\n    targetRevision: 1.0.0') }, {}],
  ['a library chart', { 'a/Chart.yaml': `${chart['web/Chart.yaml']}type: library` }, {}],
  ['an excluded chart', chart, { exclude: 'web' }],
  ['a file beside a chart and an overlay', { ...chart, ...overlay }, { paths: 'plain.yaml' }],
  ['a file beside an Application', withValuesFile, { paths: 'plain.yaml' }],
])('a run on %s needs no program', async (_case, files, options) => {
  useFiles({ ...plain, ...files });
  expect(await check(options)).toEqual([]);
});

it.each(['text', 'short', 'json', 'junit', 'sarif', 'github'])(
  '-o %s exits with 2, and names Helm',
  async (format) => {
    useFiles({ ...plain, ...chart });
    expect(await runCli(['validate', '.', '-o', format])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('frontdesk: rendering web needs helm on PATH'),
    });
  },
);

it("a version manager's shim without a program is no mistake in the chart", async () => {
  useFiles({ ...plain, ...chart, 'bin/helm': '#!/bin/sh\necho No version is set >&2; exit 126' });
  chmodSync('bin/helm', 0o755);
  process.env.PATH = resolve('bin');
  expect(await check()).toEqual([expect.stringContaining('rendering web needs helm on PATH')]);
});
