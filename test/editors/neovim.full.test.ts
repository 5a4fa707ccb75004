// Runs a real Neovim with the configuration that the guide gives.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { deployment } from '../cli/lsp/manifests.ts';
import { root } from '../docs/pages.ts';
import { useFiles } from '../support/use-files.ts';
import { describeWithEditor } from './describe-with-editor.ts';

describeWithEditor('nvim', () => {
  it('shows an error after emoji in a CRLF file, and applies its fix', async () => {
    const guide = readFileSync(join(root, 'docs/guides/validate-manifests.md'), 'utf8');
    const text = `${deployment}          args: ["😀é", 80] # Why.\n`.replaceAll('\n', '\r\n');
    useFiles({ 'init.lua': /```lua\n(.*?)```/s.exec(guide)[1], 'web.yaml': text });
    const home = resolve('.git');
    const { stdout } = await promisify(execFile)(
      'nvim',
      ['--headless', '-u', 'init.lua', 'web.yaml', '-l', join(root, 'test/editors/neovim.lua')],
      { env: { HOME: home, PATH: join(root, 'dist/bin') + delimiter + process.env.PATH } },
    );
    expect(stdout).toMatch(/^80\n.*args\[1\] of Deployment web must be a string/);
    expect(readFileSync('web.yaml', 'utf8')).toBe(text.replace('80', '"80"'));
  }, 150_000);
});
