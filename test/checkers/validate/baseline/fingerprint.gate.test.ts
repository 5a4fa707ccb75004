import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { chart as webChart, check, validate } from '../check.ts';

putProgramsOnPath();

const baseline = '.frontdesk-baseline.yaml';
const chart = { 'web/Chart.yaml': webChart['web/Chart.yaml'] };
const [old, other, values] = ['templates/old.yaml', 'templates/web.yaml', 'values.yaml'].map(
  (it) => `web/${it}`,
);
const pod = (name, ...containers) => `apiVersion: v1
kind: Pod
metadata:
  name: ${name}
spec:
  containers:
${containers.map((it) => `    - {${it}}\n`).join('')}`;
const listening = (port, name = 'a') =>
  `name: ${name}, image: a, ports: [{containerPort: ${port} }]`;
const template = (suffix, port) => pod(`{{ .Release.Name }}-${suffix}`, listening(port));
const both = (first, second) => `${template('old', first)}---\n${template('web', second)}`;

async function adopt(files) {
  useFiles(files);
  expect(await validate({ writeBaseline: true })).toMatchObject({ newlyAccepted: { length: 1 } });
}

/** Writes each file, or deletes it if its text is null. */
function change(files) {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(file), { recursive: true });
    if (text === null) rmSync(file);
    else writeFileSync(file, text);
  }
}

// These repositories have no history, like the shallow clone of a CI job.
it.each([
  [
    'another template, after its own is deleted',
    { ...chart, [old]: template('old', 80800), [other]: template('web', 80) },
    { [old]: null, [other]: template('web', 80800) },
  ],
  [
    'another object of its template',
    { ...chart, [old]: both(80800, 80) },
    { [old]: both(80, 80800) },
  ],
  [
    'another key of its values file',
    {
      ...chart,
      [old]: pod('a', listening('{{ .Values.a }}'), listening('{{ .Values.b }}', 'b')),
      [values]: 'a: 80800\nb: 81\n',
    },
    { [values]: 'a: 80\nb: 80800\n' },
  ],
  [
    'another container',
    { 'a.yaml': pod('a', 'name: a', 'name: b, image: b') },
    { 'a.yaml': pod('a', 'name: a, image: a', 'name: b') },
  ],
  [
    'the same field',
    { 'a.yaml': pod('a', listening(80800)) },
    { 'a.yaml': pod('a', listening(90900)) },
  ],
  [
    'another kustomization, after its own is deleted',
    { 'a/kustomization.yaml': 'resources: [gone.yaml]' },
    { 'a/kustomization.yaml': null, 'b/kustomization.yaml': 'resources: [typo.yaml]' },
  ],
])('an entry accepts no new error in %s', async (_case, before, after) => {
  await adopt(before);
  change(after);
  expect((await validate()).diagnostics).toMatchObject([{ severity: 'error' }]);
});

it.each([
  [
    'its template is renamed',
    { ...chart, [old]: template('old', 80800) },
    { [old]: null, [other]: template('old', 80800) },
  ],
  [
    'its template gains another object',
    { ...chart, [old]: template('web', 80800) },
    { [old]: both(80, 80800) },
  ],
  [
    'its file is formatted, and the container gets a new image',
    { 'a.yaml': pod('a', 'name: a, image: a, imagePullPolicy: never') },
    {
      'a.yaml': `${pod('a')}  - image: b\n    imagePullPolicy: "never"\n    name: a\n`,
    },
  ],
])('an entry still accepts its error after %s', async (_case, before, after) => {
  await adopt(before);
  change(after);
  expect(await check()).toEqual([]);
});

it("a chart's entry without a fingerprint does not follow to another template", async () => {
  await adopt({ ...chart, [old]: template('old', 80800), [other]: template('web', 80) });
  change({ [baseline]: readFileSync(baseline, 'utf8').replace(/fingerprint: "\w+", /, '') });
  expect(await check()).toEqual([]);
  change({ [old]: null, [other]: template('web', 90900) });
  expect((await validate()).diagnostics).toMatchObject([{ file: other }]);
});

it("a fingerprint does not depend on a Secret's value", async () => {
  const written = [];
  for (const value of ['hunter2!', 'letmein!']) {
    await adopt({
      'a.yaml': `apiVersion: v1\nkind: Secret\nmetadata: {name: a}\ndata: {password: ${value}}\n`,
    });
    written.push(readFileSync(baseline, 'utf8'));
  }
  expect(written[0]).toBe(written[1]);
});
