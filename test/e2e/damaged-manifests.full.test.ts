// Sends 10,000 mutated manifests and patches. No response may be a server error, and every stored
// object must be valid.
import type { ApiResponse, ApiClient, Json } from '../support/clients/api-client.ts';
import { ManifestFuzzer } from '../support/objects/manifest-fuzzer.ts';
import { manifests, type Manifest } from '../support/objects/manifests.ts';
import { ServerProcess } from '../support/servers/server-process.ts';
import { selectSeeds } from '../support/seeds.ts';

const [seed] = selectSeeds(20260);
const requests = 10_000;
const parallel = 24;
/** A busy machine can block the event loop at any time. */
const expectedLogLine = /"level":"info"|"message":"event loop blocked"/;

let server: ServerProcess;
let api: ApiClient;
const stderrChunks: string[] = [];

beforeAll(async () => {
  server = await ServerProcess.start(['--in-memory']);
  ({ api } = server);
  server.child.stderr?.on('data', (chunk: Buffer) => stderrChunks.push(chunk.toString()));
  await api.post('/api/v1/namespaces', { metadata: { name: 'damage' } });
  for (const { collection, object } of manifests('damage', 'whole')) {
    expect((await api.post(collection, object)).code).toBe(201);
  }
});

afterAll(() => server.stop());

interface Attempt {
  readonly method: string;
  readonly path: string;
  readonly body: string;
  readonly type: string;
}

function attempt(damage: ManifestFuzzer, number: number): Attempt {
  const manifest = damage.pick(manifests('damage', `d-${String(number)}`));
  const { collection, object } = manifest;
  const body = damage.manifest(object);
  const json = 'application/json';
  const whole = `${collection}/whole`;
  switch (damage.below(8)) {
    case 0:
      return { method: 'POST', path: collection, body, type: json };
    case 1:
      return { method: 'POST', path: `${collection}?dryRun=All`, body, type: json };
    case 2:
      return {
        method: 'POST',
        path: `${collection}?fieldValidation=Strict`,
        body,
        type: 'application/yaml',
      };
    case 3:
      return { method: 'PUT', path: whole, body: damage.manifest(renamed(object)), type: json };
    case 4:
      return {
        method: 'PATCH',
        path: whole,
        body: partialPatch(damage, manifest),
        type: 'application/merge-patch+json',
      };
    case 5:
      return {
        method: 'PATCH',
        path: whole,
        body: partialPatch(damage, manifest),
        type: 'application/strategic-merge-patch+json',
      };
    case 6: {
      const operations = Array.from({ length: 1 + damage.below(3) }, () =>
        damage.operation(object),
      );
      return {
        method: 'PATCH',
        path: whole,
        body: JSON.stringify(operations),
        type: 'application/json-patch+json',
      };
    }
    default: {
      const path = `${whole}?fieldManager=m${String(damage.below(3))}&force=true`;
      return {
        method: 'PATCH',
        path,
        body: damage.manifest(renamed(object)),
        type: 'application/apply-patch+yaml',
      };
    }
  }
}

const renamed = (object: Json): Json => ({
  ...object,
  metadata: { ...(object['metadata'] as object), name: 'whole' },
});

/** Returns a realistic patch: a random subset of the top-level fields. */
function partialPatch(damage: ManifestFuzzer, { object }: Manifest): string {
  const patch: Json = { ...renamed(object) };
  for (const field of Object.keys(patch))
    if (damage.below(2) === 0) Reflect.deleteProperty(patch, field);
  return damage.manifest(patch);
}

/** The responses that were server errors or malformed. */
const serverErrors: { sent: Attempt; code: number; text: string }[] = [];
const codes = new Map<number, number>();

async function sendAll(): Promise<void> {
  const damage = new ManifestFuzzer(seed);
  let count = 0;
  const work = async (): Promise<void> => {
    while (count < requests) {
      const sent = attempt(damage, count++);
      const response = await api.send(sent.method, sent.path, sent.body, {
        headers: { 'Content-Type': sent.type },
      });
      codes.set(response.code, (codes.get(response.code) ?? 0) + 1);
      if (response.code >= 500 || !isWellFormed(response))
        serverErrors.push({ sent, code: response.code, text: response.text });
    }
  };
  await Promise.all(Array.from({ length: parallel }, work));
}

function isWellFormed(response: ApiResponse): boolean {
  const { kind, code } = response.json;
  return response.code < 300 ? kind !== 'Status' : kind === 'Status' && code === response.code;
}

describe('mutated manifests', () => {
  it('never cause a server error', async () => {
    await sendAll();
    expect(serverErrors.slice(0, 5)).toEqual([]);
    const logLines = stderrChunks.join('').split('\n');
    expect(logLines.filter((line) => line !== '' && !expectedLogLine.test(line))).toEqual([]);
    // Check that the mutations produce both accepted and rejected requests.
    expect(codes.get(422)).toBeGreaterThan(500);
    expect(codes.get(400)).toBeGreaterThan(500);
    expect((codes.get(200) ?? 0) + (codes.get(201) ?? 0)).toBeGreaterThan(500);
  }, 180_000);

  it('leave only valid objects in storage', async () => {
    const rejected: { path: string; code: number; text: string }[] = [];
    for (const { collection } of manifests('damage', 'whole')) {
      const list = await api.get(collection);
      const items = [...(list.json['items'] as Json[])];
      const work = async (): Promise<void> => {
        for (let item = items.pop(); item !== undefined; item = items.pop()) {
          const { name } = item['metadata'] as { name: string };
          const path = `${collection}/${encodeURIComponent(name)}`;
          const read = await api.get(path);
          const again = await api.put(`${path}?dryRun=All&fieldValidation=Strict`, read.text, {
            headers: { 'Content-Type': 'application/json' },
          });
          if (again.code !== 200) rejected.push({ path, code: again.code, text: again.text });
        }
      };
      await Promise.all(Array.from({ length: parallel }, work));
    }
    expect(rejected.slice(0, 5)).toEqual([]);
  }, 180_000);
});
