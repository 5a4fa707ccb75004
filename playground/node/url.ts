// node:url for a browser. Express's router parses a plain path itself, and needs no legacy Url class.
export const Url = undefined;
