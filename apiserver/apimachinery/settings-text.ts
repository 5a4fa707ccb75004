// Reads a kubeconfig, a certificate, a key or a configuration file as text.
import { readSettingsFile } from '../../runtime/files/read-input.ts';
import { decodeText } from './text-encoding.ts';

/** Code that reads files through this parameter lets its caller learn which ones to watch. */
export type ReadText = (path: string) => Promise<string>;

export const readSettingsText: ReadText = async (path) => decodeText(await readSettingsFile(path));
