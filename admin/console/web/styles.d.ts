// SPDX-License-Identifier: Apache-2.0
// esbuild bundles the style sheets that the console and the web client import.
declare module "*.css";
