// node:path for a browser.
import path from 'path-browserify';

export const { basename, dirname, extname, isAbsolute, join, relative, resolve, sep } = path;
export const posix = path;
