// The commands that hand a file to the page: the editors and `download`.
import type { Program } from './program.ts';
import { ShellError } from './syntax.ts';
import { maxManifestBytes, type DownloadFile, type EditText } from './types.ts';

export const editorNames: readonly string[] = ['nano', 'vi', 'vim'];

function fileArgument([path, extra]: readonly string[]): string {
  if (path === undefined || path.startsWith('-') || extra !== undefined)
    throw new ShellError('specify one file, and no options');
  return path;
}

export const editorProgram =
  (editText: EditText): Program =>
  async (args, { files, stderr, signal }) => {
    const path = fileArgument(args);
    // The name is checked first, so that no typed text is lost.
    files.checkName(path);
    const bytes = files.has(path) ? files.read(path) : Buffer.alloc(0);
    if (bytes.includes(0) || bytes.length > maxManifestBytes)
      throw new ShellError(`${path} is not a text file of at most 1 MiB`);
    stderr(`${path} is open in the editor. Press Save or Cancel there.\n`);
    const text = bytes.toString();
    const saved = await editText(text, path, signal);
    if (saved !== text) files.write(path, saved);
    return 0;
  };

export const downloadProgram =
  (downloadFile: DownloadFile): Program =>
  (args, { files }) => {
    const path = fileArgument(args);
    downloadFile(path.replace(/^.*\//, ''), new Blob([Uint8Array.from(files.read(path))]));
    return 0;
  };
