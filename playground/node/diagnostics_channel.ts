// node:diagnostics_channel for a browser. Express's router traces nothing without this function.
export const tracingChannel = undefined;
