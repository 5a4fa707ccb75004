// Replaces the optional packages that a bundled library loads if they are installed. A bundle must
// not depend on what is installed, and a user's bundler fails on a package that it cannot find.

/** `debug` reads this from `supports-color`. */
export const level = 0;
