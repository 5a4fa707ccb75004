import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseTokenFile } from '../../../apiserver/auth/authentication/bearer-token.ts';
import { readPluginConfigurations } from '../../../cluster/server/admission/config-file.ts';
import { readFiles } from '../../../cluster/server/file-watcher.ts';
import { readFlagFile } from '../../../cluster/server/flag-files.ts';
import { readTracingConfig } from '../../../cluster/tracing/tracing-config.ts';
import { decodeBody } from '../../../apiserver/schema/decode.ts';

const tempDir = mkdtempSync(join(tmpdir(), 'frontdesk-'));
afterAll(() => {
  rmSync(tempDir, { recursive: true });
});

describe.each<[string, (text: string) => Buffer]>([
  ['UTF-8 with a BOM', (text) => Buffer.from(`\ufeff${text}`)],
  ['UTF-16LE', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['UTF-16BE', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
])('%s', (_, encode) => {
  const file = (text: string): string => {
    const path = join(tempDir, 'file');
    writeFileSync(path, encode(text));
    return path;
  };
  const header = (kind: string): string =>
    `apiVersion: apiserver.config.k8s.io/v1\r\nkind: ${kind}\r\n`;

  it('is read in a YAML request body', () => {
    const { value } = decodeBody(encode('city: Zürich'), 'application/yaml');
    expect(value).toEqual({ city: 'Zürich' });
  });

  it('is read in a token file', async () => {
    const users = await readFlagFile('token-auth-file', file('secret,zoë,1\r\n'), parseTokenFile);
    expect(users.get('secret')?.name).toBe('zoë');
  });

  it('is read when a file is reloaded', async () => {
    expect(await readFiles([file('a: ü')])).toEqual(['a: ü']);
  });

  it('is read in an admission configuration', async () => {
    const plugins = 'plugins: [{name: PodSecurity, configuration: {a: ü}}]';
    const found = await readPluginConfigurations(file(header('AdmissionConfiguration') + plugins));
    expect(found.get('PodSecurity')).toEqual({ a: 'ü' });
  });

  it('is read in a tracing configuration', async () => {
    const path = file(`${header('TracingConfiguration')}samplingRatePerMillion: 500_000`);
    expect((await readTracingConfig(path)).samplingRate).toBe(0.5);
  });
});

it('rejects a YAML request body in Latin-1 and names the line', () => {
  const body = Buffer.from('a: b\ncity: Zürich', 'latin1');
  expect(() => decodeBody(body, 'application/yaml')).toThrow('yaml: line 2: invalid UTF-8');
});
