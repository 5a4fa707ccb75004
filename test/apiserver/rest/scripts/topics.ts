// Turns each YAML file in this folder into a history that is recorded on kube-apiserver. README.md
// describes the format.
import { readdirSync, readFileSync } from 'node:fs';
import { load } from 'js-yaml';
import { createNamespace } from '../../../differential/rules/histories/admission-setup.ts';
import { crd, crdVersion } from '../../../support/objects/objects.ts';
import { observeStep } from './observe-step.ts';

const directory = new URL('./', import.meta.url);

const product = (lists) =>
  lists.reduce((rows, list) => rows.flatMap((row) => list.map((item) => [...row, item])), [[]]);

/** Expands `a{b,c}` to `ab` and `ac`. */
const expandBraces = (text) =>
  product(text.split(/[{}]/).map((part, index) => (index % 2 ? part.split(',') : [part]))).map(
    (parts) => parts.join(''),
  );

/** Returns a value for each combination of the `$each` lists in it. */
function expand(value, given) {
  if (value === '$given') return [given];
  if (typeof value !== 'object' || value === null) return [value];
  if ('$each' in value) return value.$each.flatMap((item) => expand(item, given));
  const rows = product(Object.values(value).map((item) => expand(item, given)));
  if (Array.isArray(value)) return rows;
  return rows.map((row) => Object.fromEntries(Object.keys(value).map((key, at) => [key, row[at]])));
}

function* expandSteps(steps, given) {
  for (const step of steps) {
    const [pattern, bodies] = typeof step === 'string' ? [step] : Object.entries(step)[0];
    for (const line of expandBraces(pattern))
      for (const body of expand({ $each: [bodies].flat() }, given)) yield { line, body };
  }
}

async function createCrd(session, kind, versions) {
  const plural = `${kind.toLowerCase()}s`;
  const body = crd(plural, kind);
  body.spec.versions = versions.map((fields, index) => ({
    ...crdVersion(`v${index + 1}`),
    storage: index === 0,
    ...fields,
  }));
  await session.setUp('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', body);
  await session.waitFor({ path: '/apis/example.com/v1' }, (it) =>
    it.body.resources?.some(({ name }) => name === plural),
  );
}

/** Returns the group version, kind and scope of each resource, by its plural. */
async function discover(session) {
  const { groups } = await session.setUp('GET', '/apis');
  const resources = {};
  for (const apiVersion of ['v1', 'example.com/v1', ...groups.map(({ name }) => `${name}/v1`)]) {
    const path = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
    for (const resource of (await session.send({ path })).body.resources ?? [])
      resources[resource.name] ??= { ...resource, apiVersion };
  }
  return resources;
}

async function* runFile(session, name) {
  const { crds = {}, ...scripts } = load(readFileSync(new URL(`${name}.yaml`, directory), 'utf8'));
  for (const [kind, versions] of Object.entries(crds)) await createCrd(session, kind, versions);
  const resources = await discover(session);
  let count = 0;
  for (const [title, script] of Object.entries(scripts))
    for (const given of expand({ $each: script.given ?? [undefined] })) {
      const context = { session, resources, namespace: `${name}-${++count}`, stored: new Map() };
      await createNamespace(session, context.namespace);
      for (const step of expandSteps(script.steps ?? script, given)) {
        const parts = [title, JSON.stringify(given), '|', step.line, JSON.stringify(step.body)];
        yield { input: parts.filter(Boolean).join(' '), lines: await observeStep(context, step) };
      }
    }
}

export const scriptTopics = readdirSync(directory)
  .filter((file) => file.endsWith('.yaml'))
  .map((file) => file.slice(0, -'.yaml'.length))
  .map((name) => ({ title: `scripted ${name}`, run: (session) => runFile(session, name) }));
