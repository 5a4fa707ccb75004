// `frontdesk lsp` beside yaml-language-server. In each round, a new process of each opens a manifest
// of about 1,000 lines, and each keystroke makes or corrects one mistake in it.
//
// A new process of each language server opens a file of 1,000 lines and 51 objects, and each
// keystroke makes or corrects one mistake and waits for the result. The case reports the mean CPU
// time of 40 keystrokes after 10 to warm up, and then the RSS. yaml-language-server uses its
// `kubernetes` setting, and the client supplies strict schemas from frontdesk's OpenAPI document,
// so nothing is downloaded. frontdesk checks only the document that changed, so a file with one
// large object costs it more.
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Editor } from '../../cli/lsp/editor.ts';
import { until } from '../../support/until.ts';
import type { Case, Measurement } from '../case.ts';
import { readCpuMs, readRssBytes, type Server } from '../server.ts';
import { inBuild } from './new-process.ts';

const warmUpKeystrokes = 10;
const keystrokes = 40;

/** Copies of a ConfigMap, a Deployment and a Service. */
function writeManifest(server: Server): string {
  const web = readFileSync(join(server.target.directory!, 'manifests/examples/web.yaml'), 'utf8');
  const length = Math.round(1000 / web.split('\n').length);
  const copies = Array.from({ length }, (_, index) => web.replaceAll('web', `web${index}`));
  return server.writeFile('web.yaml', copies.join('---\n'));
}

/**
 * For its setting `kubernetes`, yaml-language-server downloads these two files of the project
 * kubernetes-json-schema. They are derived from the OpenAPI document, as they are there.
 */
async function deriveSchemas(server: Server): Promise<Record<string, string>> {
  const { definitions } = JSON.parse(await server.client.getText('/openapi/v2'));
  const oneOf = [];
  for (const [name, definition] of Object.entries<Record<string, unknown>>(definitions)) {
    if ('properties' in definition) definition['additionalProperties'] = false;
    if ('x-kubernetes-group-version-kind' in definition)
      oneOf.push({ $ref: `_definitions.json#/definitions/${name}` });
    if (/\.(?:IntOrString|Quantity)$/.test(name))
      definitions[name] = { oneOf: [{ type: 'string' }, { type: 'number' }] };
  }
  return {
    'all.json': JSON.stringify({ oneOf }),
    '_definitions.json': JSON.stringify({ definitions }),
  };
}

async function measure(command: readonly string[], file: string, schemas: Record<string, string>) {
  const child = spawn(command[0]!, command.slice(1), { stdio: ['pipe', 'pipe', 'inherit'] });
  try {
    const editor = new Editor(child.stdout, child.stdin);
    // With these, yaml-language-server gets its schemas from the editor, and opens no connection.
    const yaml = { schemas: { kubernetes: '*.yaml' }, schemaStore: { enable: false } };
    editor.connection.onRequest('workspace/configuration', ({ items }) =>
      items.map(({ section }) => (section === 'yaml' ? yaml : {})),
    );
    // It asks once for each kind, with the name of the definition in the URL's fragment.
    editor.connection.onRequest(
      'vscode/content',
      (url) => schemas[basename(new URL(url).pathname)],
    );
    await editor.initialize([dirname(file)]);
    editor.notify('yaml/registerContentRequest', {});
    editor.open(file);
    const offset = editor.textOf(file).lastIndexOf('replicas') + 'replica'.length;
    const type = async (count: number): Promise<void> => {
      for (let index = 0; index < count; index++) {
        const mistakes = 1 - (index % 2);
        editor.published.length = 0;
        editor.splice(file, offset, offset + mistakes, mistakes === 1 ? '' : 's');
        // A server that has no schema, or reports something else, must not get a figure.
        const isExpected = ({ diagnostics }) =>
          diagnostics.length === mistakes &&
          diagnostics.every(({ message }) => /\breplica\b/.test(message));
        await until(() => editor.published.some(isExpected)).catch((cause) => {
          const last = JSON.stringify(editor.published.at(-1)?.diagnostics.slice(0, 3));
          throw new Error(`${command.join(' ')} has published ${last}`, { cause });
        });
      }
    };
    await type(warmUpKeystrokes);
    const beforeMs = readCpuMs(child);
    await type(keystrokes);
    const cpuMs = (readCpuMs(child) - beforeMs) / keystrokes;
    return { cpuMs, memoryMiB: readRssBytes(child) / 2 ** 20 };
  } finally {
    child.kill();
  }
}

export const lsp: Case = {
  name: 'lsp',
  isOptional: true,
  targets: ['frontdesk'],
  needsCheckout: true,
  needsCurrentBuild: true,
  programs: ['yaml-language-server'],
  async prepare(server) {
    const [file, schemas] = [writeManifest(server), await deriveSchemas(server)];
    return async (): Promise<Measurement[]> => {
      const main = inBuild(server, 'main.js');
      const ours = await measure([process.execPath, main, 'lsp'], file, schemas);
      const theirs = await measure(['yaml-language-server', '--stdio'], file, schemas);
      return [
        { label: 'lsp keystroke: CPU', value: ours.cpuMs, unit: 'ms' },
        { label: 'lsp: memory', value: ours.memoryMiB, unit: 'MiB' },
        { label: 'yaml-language-server keystroke: CPU', value: theirs.cpuMs, unit: 'ms' },
        { label: 'yaml-language-server: memory', value: theirs.memoryMiB, unit: 'MiB' },
      ];
    };
  },
};
