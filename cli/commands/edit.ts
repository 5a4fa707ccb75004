// frontdesk edit. It sends only what the user changed, so a concurrent change to another field stays.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import {
  ManifestError,
  type SourceManifest,
} from '../../apiserver/apimachinery/manifest-reader.ts';
import { decodeText, findEncodingError } from '../../apiserver/apimachinery/text-encoding.ts';
import { withoutManagedFields } from '../../apiserver/apimachinery/without-managed-fields.ts';
import { ServerError } from '../../client/api-client.ts';
import type { HttpEndpoint } from '../../client/object-endpoint.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import { createApplyPatch } from '../../client/apply/apply-patch.ts';
import { readManifestSet } from '../../client/manifests/manifests.ts';
import { clientFlags, parseKubectlArguments } from '../client/flags.ts';
import { diagnose, reportError, type ClientHost, type TextEditor } from '../client/host.ts';
import { createReadPlanner } from '../client/targets.ts';
import { fileFlags, namespacedFlags } from '../client/write-flags.ts';
import { readObject, Writer } from '../client/writer.ts';
import { formatValue } from './inspect-format.ts';

export const editFlags = { ...namespacedFlags, ...fileFlags, validate: clientFlags.validate };

/** The last line holds the error of an attempt, so that the lines that it names do not move. */
const headerOf = (error = ''): string =>
  `# Saving a changed text updates the object.\n#${error && ` Error: ${error}`}\n`;

const withoutHeader = (text: string): string =>
  text.replaceAll('\r\n', '\n').replace(/^(?:#.*\n)+/, '');

export async function edit(argv: readonly string[], host: ClientHost): Promise<number> {
  const args = parseKubectlArguments(editFlags, 'edit', argv);
  const writer = new Writer('edit', args.flags, host);
  const plan = await createReadPlanner('edit', args, argv, host);
  const editor = await host.openEditor();
  const planSome: typeof plan = async (client) => {
    const result = await plan(client);
    if (result.targets.length === 0 && result.isComplete)
      throw new Error('edit cancelled, no objects found');
    return result;
  };
  return writer.forEachTarget(planSome, async ({ resource, path }, client) => {
    const live = withoutManagedFields(await readObject(client, path));
    const stored = await editUntilValid(live, writer.endpoint(client, path), editor, host);
    if (stored === undefined) host.stderr('Edit cancelled, no changes made.\n');
    else writer.print(resource, stored, 'edited');
  });
}

/** Resolves to undefined if the user changed nothing. After an error, the changes are kept in a file. */
async function editUntilValid(
  live: KubeObject,
  endpoint: HttpEndpoint,
  editor: TextEditor,
  host: ClientHost,
): Promise<KubeObject | undefined> {
  const title = `${live.kind} ${live.metadata.name ?? ''}`;
  let body = formatValue(live, 'yaml', true);
  let problem: string | undefined;
  const giveUp = async (error: unknown): Promise<never> => {
    host.stderr(`A copy of your changes has been stored to "${await editor.saveDraft(body)}"\n`);
    throw error;
  };
  for (;;) {
    const saved = await editor
      .edit(headerOf(problem) + body, title)
      .catch((error: unknown) =>
        problem === undefined ? Promise.reject(error as Error) : giveUp(error),
      );
    const text = decodeText(saved);
    const edited = withoutHeader(text);
    if (edited === body || edited.trim() === '')
      return problem === undefined
        ? undefined
        : giveUp(new Error('Edit cancelled, no valid changes were saved.'));
    body = edited;
    // Another attempt would show U+FFFD in place of the invalid bytes, and could store it.
    const invalid = findEncodingError(saved, text);
    if (invalid !== undefined)
      return giveUp(new Error(`the edited text, line ${invalid.line}: ${invalid.reason}`));
    let manifest: SourceManifest | undefined;
    try {
      manifest = await parseEdited(headerOf() + body, live, host);
      const change = createApplyPatch(live, manifest.object, live);
      return change && (await endpoint.patch(change.type, change.patch));
    } catch (error) {
      if (!isCorrectable(error)) return giveUp(error);
      const diagnosed = manifest === undefined ? error : await diagnose(error, manifest);
      reportError(host, diagnosed);
      problem = describeFailure(diagnosed).line;
    }
  }
}

const isCorrectable = (error: unknown): boolean =>
  error instanceof ManifestError ||
  (error instanceof ServerError && [400, 422].includes(error.code));

async function parseEdited(
  text: string,
  live: KubeObject,
  host: ClientHost,
): Promise<SourceManifest> {
  const { manifests, errors } = await readManifestSet(
    { filename: 'the edited text' },
    { ...host.manifests, exists: () => true, read: (name) => [[name, Buffer.from(text)]] },
  );
  if (errors[0] !== undefined) throw errors[0];
  const [first, ...others] = manifests;
  if (first === undefined || others.length > 0)
    throw new ManifestError('the edited text must hold exactly one object');
  const identityOf = ({ apiVersion, kind, metadata }: KubeObject): string =>
    JSON.stringify([apiVersion, kind, metadata.name, metadata.namespace]);
  if (identityOf(first.object) !== identityOf(live))
    throw new ManifestError('apiVersion, kind, name and namespace cannot be changed');
  return first;
}
