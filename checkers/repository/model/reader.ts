// Reads the files that a repository's own content names, which may come from an untrusted pull request.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { readInputFile } from '../../../runtime/files/read-input.ts';
import { portablePath, resolveInside } from '../files/root.ts';
import { NotRendered } from './not-rendered.ts';

export class RepositoryReader {
  /** A real path. */
  readonly root: string;

  constructor(root: string) {
    this.root = root;
  }

  /** @throws NotRendered if the file is outside the repository. */
  read(file: string): Buffer {
    return readInputFile(this.confine(file));
  }

  /** Names a path in a message. */
  describe(path: string): string {
    return portablePath(this.root, path) || '.';
  }

  /**
   * Resolves the symbolic links in a path, which need not exist.
   * @throws NotRendered if the result is outside the repository.
   */
  confine(path: string): string {
    const realPath = resolveInside(this.root, path);
    if (realPath !== undefined) return realPath;
    throw new NotRendered(`${this.describe(path)} leads out of the repository`);
  }

  /**
   * Checks every symbolic link below a chart's directory, because Helm follows them.
   * @throws NotRendered if one leads out of the repository.
   */
  confineTree(directory: string, visited = new Set<string>()): void {
    const path = this.confine(directory);
    if (visited.has(path) || statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true)
      return;
    visited.add(path);
    for (const entry of readdirSync(path, { withFileTypes: true }))
      if (!entry.isFile() && entry.name !== '.git')
        this.confineTree(join(path, entry.name), visited);
  }
}
