// SPDX-License-Identifier: Apache-2.0
// Any node serves any file of its cluster, so the page uses the node that it is connected to.
// Files then follow a failover and pass the edge proxy. Messages keep the original URL.
import type { Core, Model } from "./converse";
import { site } from "./site";
import type { Stream } from "./stream";

interface Texture {
  addHyperlinkTemplate: (link: { url: string }) => unknown;
}

export function useConnectedNodeForFiles(core: Core, stream: Stream): void {
  const bases = new Set([`${site.upload}/upload/`]);
  bases.add(`https://upload.${site.domain}:${site.nodeWebPort}/upload/`); // links from before a public URL was set
  const relocate = (url: string) => {
    const current = `https://${stream.socket.server}/upload/`;
    const base = [...bases.add(current)].find((one) => url.startsWith(one));
    return base ? current + url.slice(base.length) : url;
  };
  // The base class of messages in chats and rooms.
  const message = Object.getPrototypeOf(core.exports.Message.prototype) as { uploadFile: () => void };
  const { uploadFile } = message;
  message.uploadFile = function (this: Model) {
    this.set("put", relocate(this.get("put") ?? ""), { silent: true }); // a change starts an upload
    uploadFile.call(this);
  };
  core.api.listen.on("beforeMessageBodyTransformed", (texture: Texture) => {
    const original = texture.addHyperlinkTemplate;
    texture.addHyperlinkTemplate = (link) => original.call(texture, { ...link, url: relocate(link.url) });
  });
  core.api.listen.on("nodeChanged", () => {
    for (const link of document.querySelectorAll<HTMLAnchorElement>("a[href*='/upload/']")) link.href = relocate(link.href);
  });
}
