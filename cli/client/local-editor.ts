// Runs the user's editor on a temporary file, which only the user can read.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { isWindows } from '../../runtime/process/programs.ts';
import { readInputFile } from '../../runtime/files/read-input.ts';
import type { TextEditor } from './host.ts';

async function writeTemporary(content: string | Uint8Array): Promise<string> {
  const path = join(await mkdtemp(join(tmpdir(), 'frontdesk-edit-')), 'object.yaml');
  await writeFile(path, content, { mode: 0o600 });
  return path;
}

export const localEditor: TextEditor = {
  saveDraft: writeTemporary,
  async edit(text) {
    const { KUBE_EDITOR, EDITOR } = process.env;
    const command = [KUBE_EDITOR, EDITOR].find(Boolean) ?? (isWindows ? 'notepad' : 'vi');
    const path = await writeTemporary(text);
    try {
      // The command may have arguments, as in `code --wait`, so a shell reads it.
      const variable = isWindows ? '%FRONTDESK_EDITED_FILE%' : '$FRONTDESK_EDITED_FILE';
      const env = { ...process.env, FRONTDESK_EDITED_FILE: path };
      const child = spawn(`${command} "${variable}"`, { shell: true, stdio: 'inherit', env });
      await once(child, 'exit');
      const saved = readInputFile(path);
      if (child.exitCode === 0) return saved;
      const advice = saved.equals(Buffer.from(text))
        ? 'choose one with $KUBE_EDITOR or $EDITOR'
        : `a copy of your changes has been stored to "${await writeTemporary(saved)}"`;
      throw new Error(`the editor "${command}" failed; ${advice}`);
    } finally {
      await rm(dirname(path), { recursive: true, force: true });
    }
  },
};
