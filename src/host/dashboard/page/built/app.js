(() => {
  // dom.ts
  function fill(element, attributes, children) {
    for (const [name, value] of Object.entries(attributes)) {
      if (name === "style") element.style.cssText = String(value ?? "");
      else if (value === true) element.setAttribute(name, "");
      else if (value !== void 0 && value !== false) element.setAttribute(name, String(value));
    }
    element.append(...children.filter((child) => typeof child === "string" || child instanceof Node));
    return element;
  }
  function html(tag, attributes = {}, ...children) {
    return fill(document.createElement(tag), attributes, children);
  }
  function svg(tag, attributes = {}, ...children) {
    return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
  }
  function place(id) {
    const found = document.getElementById(id);
    if (!found) throw new Error(`the page has no #${id}`);
    return found;
  }

  // ../../../host/dashboard/page/text.ts
  function visible(text) {
    return text.replace(/[\x00-\x08\x0b-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g, (each) => {
      const code = each.charCodeAt(0);
      return code < 128 ? `\\x${hex(code)}` : `\\u${code.toString(16).padStart(4, "0")}`;
    });
  }
  var hex = (byte) => byte.toString(16).padStart(2, "0");
  function base64(text) {
    return btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));
  }
  function decoded(bytes, cut = false) {
    try {
      const all = Uint8Array.from(atob(bytes), (each) => each.charCodeAt(0));
      return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(all, { stream: cut });
    } catch {
      return void 0;
    }
  }
  function shown(bytes, cut = false) {
    return visible(decoded(bytes, cut) ?? atob(bytes).replace(/[\x80-\xff]/g, (each) => `\\x${hex(each.charCodeAt(0))}`));
  }
  function oneLine(bytes) {
    return shown(bytes).replaceAll("\n", "\\n").replaceAll("	", "\\t");
  }
  function count(number) {
    if (number >= 1e6) return `${(number / 1e6).toFixed(1)} M`;
    return number.toLocaleString("en", { maximumFractionDigits: number < 10 ? 1 : 0 });
  }
  function time(ms) {
    if (ms >= 1728e5) return `${Math.floor(ms / 864e5)} days`;
    if (ms >= 72e5) return `${Math.floor(ms / 36e5)} h`;
    if (ms >= 12e4) return `${Math.floor(ms / 6e4)} min`;
    const [number, unit] = ms >= 1e3 ? [ms / 1e3, "s"] : [ms, "ms"];
    return `${Number(number.toFixed(number < 1 ? 2 : number < 10 ? 1 : 0))} ${unit}`;
  }
  function size(bytes) {
    const power = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), 6);
    return `${count(bytes / 1e3 ** power)} ${["B", "kB", "MB", "GB", "TB", "PB", "EB"][power]}`;
  }
  function clock(at) {
    return new Date(at).toLocaleTimeString("en-GB");
  }

  // ../../../host/dashboard/page/api.ts
  var Refused = class extends Error {
    constructor(status, why2) {
      super(why2);
      this.status = status;
    }
    status;
  };
  var login = "";
  function logIn(name, secret) {
    login = name + secret === "" ? "" : base64(`${name}
${secret}`);
  }
  function isLoggedIn() {
    return login !== "";
  }
  async function call(name, fields = {}, tries = 10) {
    let status = 0;
    let text = "";
    try {
      const headers = login ? { Authorization: `Bearer ${login}` } : {};
      const signal = AbortSignal.timeout(name === "record" ? 3e4 : 1e4);
      const answer2 = await fetch(`api/${name}`, { method: "POST", headers, body: JSON.stringify(fields), signal });
      text = await answer2.text();
      status = answer2.status;
    } catch {
      throw new Refused(0, "The node does not answer.");
    }
    if (status === 503 && tries > 1) return pause(200).then(() => call(name, fields, tries - 1));
    if (status !== 200 && !text.startsWith("{")) throw new Refused(status, visible(text.slice(0, 400)));
    const answer = JSON.parse(text, (_name, value) => typeof value === "string" ? visible(value) : value);
    if (status !== 200) throw new Refused(status, answer.error);
    return answer;
  }
  function pause(ms) {
    return new Promise((done) => setTimeout(done, ms));
  }
  function why(error) {
    return error instanceof Error ? error.message : String(error);
  }

  // ../../../host/dashboard/page/difference.ts
  function readable(version) {
    const text = shown(version.value, atob(version.value).length < version.size);
    try {
      if (typeof JSON.parse(text) !== "object" || text.trim().includes("\n")) return text;
    } catch {
      return text;
    }
    let depth = 0;
    const line = (by) => `
${"  ".repeat(Math.min(depth += by, 20))}`;
    return text.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
      if (token === "{" || token === "[") return token + line(1);
      if (token === "}" || token === "]") return line(-1) + token;
      return token === "," ? token + line(0) : token === ":" ? ": " : token.trim();
    });
  }
  function compare(before, after) {
    let head = 0;
    while (head < before.length && before[head] === after[head]) ++head;
    let tail = 0;
    while (tail < Math.min(before.length, after.length) - head && before.at(-1 - tail) === after.at(-1 - tail)) ++tail;
    const [a, b] = [before.slice(head, before.length - tail), after.slice(head, after.length - tail)];
    const small = a.length * b.length <= 25e4;
    const common = new Uint16Array(small ? (a.length + 1) * (b.length + 1) : 0);
    const rest = (i, j) => common[i * (b.length + 1) + j] ?? 0;
    for (let i = a.length - 1; small && i >= 0; --i) {
      for (let j = b.length - 1; j >= 0; --j) common[i * (b.length + 1) + j] = a[i] === b[j] ? rest(i + 1, j + 1) + 1 : Math.max(rest(i + 1, j), rest(i, j + 1));
    }
    const lines = before.slice(0, head).map((each) => ["same", each]);
    for (let i = 0, j = 0; i < a.length || j < b.length; ) {
      if (a[i] === b[j]) lines.push(["same", (++i, b[j++])]);
      else if (i < a.length && (j === b.length || rest(i + 1, j) >= rest(i, j + 1))) lines.push(["del", a[i++]]);
      else lines.push(["ins", b[j++]]);
    }
    return [...lines, ...before.slice(before.length - tail).map((each) => ["same", each])];
  }
  function difference(before, after) {
    const lines = compare(readable(before).split("\n"), readable(after).split("\n"));
    if (lines.every(([kind]) => kind === "same")) return html("p", { class: "soft" }, after.size > atob(after.value).length ? "Its beginning is the same." : "The value is the same.");
    const near = (at) => lines.slice(Math.max(0, at - 1), at + 2).some(([kind]) => kind !== "same");
    const kept = lines.flatMap(([kind, text], at) => near(at) ? [html(kind === "same" ? "span" : kind, {}, text)] : at === 0 || near(at - 1) ? [html("span", { class: "soft" }, "…")] : []);
    return html("pre", { class: "difference" }, ...kept.slice(0, 400), kept.length > 400 && html("span", { class: "soft" }, `${kept.length - 400} more lines`));
  }

  // ../../../host/dashboard/page/parts.ts
  function update(parent, ...children) {
    const wanted = children.filter((each) => !!each).map((each) => typeof each === "string" ? new Text(each) : each);
    wanted.forEach((fresh, at) => {
      const old = parent.childNodes[at];
      if (!old) parent.append(fresh);
      else if (old.nodeName !== fresh.nodeName || keyOf(old) !== keyOf(fresh)) old.replaceWith(fresh);
      else if (old instanceof HTMLElement || old instanceof SVGElement) follow(old, fresh);
      else if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
    });
    while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
  }
  function keyOf(node) {
    return node instanceof Element ? node.getAttribute("data-key") : null;
  }
  function follow(old, fresh) {
    for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of fresh.attributes) {
      if (old.getAttribute(name) === value) continue;
      if (name === "style") old.style.cssText = value;
      else old.setAttribute(name, value);
    }
    old.onclick = fresh.onclick;
    update(old, ...fresh.childNodes);
  }
  function button(says, act, attributes = {}) {
    const made = html("button", { type: "button", ...attributes }, says);
    made.onclick = act;
    return made;
  }
  function choice(label, options, chosen, choose) {
    const buttons = options.map(([value, says]) => button(says, () => choose(value), { "aria-pressed": String(value === chosen) }));
    return html("div", { class: "choice", role: "group", "aria-label": label }, ...buttons);
  }
  function sign(level) {
    return html("i", { class: `sign ${level}`, role: "img", "aria-label": level });
  }
  function card(title, name, ...children) {
    return html("section", { class: `card ${name}`, "aria-label": title }, html("h2", {}, title), ...children);
  }
  function facts(all) {
    return html("dl", {}, ...all.map((each) => html("div", {}, html("dt", {}, each.name), html("dd", {}, each.value))));
  }
  function empty(says) {
    return html("p", { class: "empty" }, says);
  }
  function table(headings, rows) {
    const looks = headings.map((each) => `${each.includes(">") ? "number" : ""} ${each.includes("?") ? "extra" : ""}`);
    const head = html("tr", {}, ...headings.map((each, at) => html("th", { scope: "col", class: looks[at] }, each.replace(/^[>?]+/, ""))));
    const body = rows.map((cells) => html("tr", {}, ...cells.map((cell, at) => html("td", { class: looks[at] }, cell))));
    return html("div", { class: "wide" }, html("table", {}, html("thead", {}, head), html("tbody", {}, ...body)));
  }
  function dashboardAt(url) {
    return /^https?:\/\/[\w.:[\]-]+(\/|$)/.test(url) && URL.canParse(url) ? new URL("/ui/", url).href : void 0;
  }
  function namer(overview) {
    const names = new Map(overview.nodes.map((each) => [each.id, each.name]));
    return (id) => names.get(id) ?? id;
  }

  // ../../../host/dashboard/page/detail.ts
  var Detail = class {
    constructor(changed) {
      this.changed = changed;
    }
    changed;
    shows = html("div");
    editor = html("div");
    element = html("section", { class: "card detail", "aria-label": "The chosen item" }, this.editor, this.shows);
    shelf = "";
    key = "";
    seen = [];
    // while this page was open, where the model keeps no history
    told = "";
    choose(shelf, key) {
      if (shelf === this.shelf && key === this.key) return;
      [this.shelf, this.key, this.seen, this.told] = [shelf, key, [], ""];
      this.close();
      update(this.shows, empty(key ? "…" : "Choose a row to see it whole."));
    }
    async poll() {
      const { shelf, key } = this;
      if (!key) return;
      const item = await call("item", { shelf, key }).catch((error) => {
        if (error instanceof Refused && error.status === 403) return error.message;
        throw error;
      });
      const told = JSON.stringify(item);
      if (shelf !== this.shelf || key !== this.key || told === this.told) return;
      this.told = told;
      update(this.shows, ...typeof item === "string" ? [empty(item)] : this.parts(item));
    }
    parts(item) {
      const [now] = item.versions;
      const value = now && decoded(now.value);
      if (now && now.value !== this.seen[0]?.value) this.seen = [{ ...now, label: `${now.label}, seen at ${clock(Date.now())}` }, ...this.seen.slice(0, 19)];
      const versions = item.versions.length > 1 ? item.versions : this.seen;
      const steps = versions.slice(1).map((before, at) => html("li", {}, html("small", {}, versions[at].label), difference(before, versions[at])));
      const typable = value !== void 0 && !/[\r\0]/.test(value);
      return [
        html(
          "div",
          { class: "between" },
          html("h3", {}, oneLine(this.key)),
          item.deletable && html("div", { class: "tools" }, item.editable && typable && button("Edit", () => this.edit(this.key, value, item.stamp)), button("Delete", () => this.confirm(item.stamp)))
        ),
        !item.found && empty("It is not there."),
        facts([...now ? [{ name: "size", value: size(now.size) }] : [], ...item.facts]),
        now && html("pre", { class: "value", tabindex: 0 }, readable(now)),
        now && now.size > atob(now.value).length && html("p", { class: "soft" }, `These are its first ${size(atob(now.value).length)}.`),
        ...item.sections.map((each) => html("div", { class: "section" }, html("h4", {}, sign(each.level), each.title), facts(each.facts))),
        steps.length > 0 && html("h2", {}, "Older values"),
        steps.length > 0 && html("ol", { class: "steps" }, ...steps, html("li", {}, html("small", {}, versions.at(-1).label), html("pre", {}, readable(versions.at(-1))))),
        item.remark !== "" && html("p", { class: "soft" }, item.remark)
      ];
    }
    create(folder) {
      const name = html("input", { value: decoded(folder) ?? "", required: true });
      const value = html("textarea", { rows: 6 });
      this.form("Create", () => ({ key: base64(name.value), value: base64(value.value) }), html("label", {}, "Key", name), html("label", {}, "Value", value));
    }
    edit(key, text, stamp) {
      const value = html("textarea", { rows: 10 });
      value.value = text;
      this.form("Save", () => ({ key, stamp, value: base64(value.value) }), html("label", {}, oneLine(key), value));
    }
    confirm(stamp) {
      this.form("Delete", () => ({ key: this.key, stamp, delete: true }), html("p", {}, `Delete ${oneLine(this.key)}?`));
    }
    form(verb, fields, ...inputs) {
      const problem = html("p", { class: "problem", role: "alert" });
      const form = html("form", {}, ...inputs, problem, html("div", { class: "tools" }, html("button", { class: "main" }, verb), button("Cancel", () => this.close())));
      form.onkeydown = (event) => void (event.key === "Escape" && this.close());
      form.onsubmit = (event) => {
        event.preventDefault();
        const edit = fields();
        call("edit", { shelf: this.shelf, ...edit }).then(
          () => (this.close(), this.changed(edit.key)),
          (error) => problem.textContent = why(error)
        );
      };
      this.editor.replaceChildren(form);
      this.shows.hidden = true;
      form.querySelector("input, textarea, [type=button]").focus();
    }
    close() {
      this.editor.replaceChildren();
      this.shows.hidden = false;
    }
  };

  // ../../../host/dashboard/page/data.ts
  var enough = 50;
  var mostCalls = 25;
  var Data = class {
    constructor(shared2) {
      this.shared = shared2;
      this.search.oninput = () => this.turnTo([""]);
      const browser = html("section", { class: "card browser", "aria-label": "Rows" }, this.head, this.search, this.list);
      browser.onkeydown = (event) => {
        const stops = [this.search, ...this.list.querySelectorAll(".row > :first-child")];
        const by = { ArrowUp: -1, ArrowDown: 1 }[event.key];
        const at = stops.indexOf(event.target);
        if (!by || at < 0) return;
        stops[at + by]?.focus();
        event.preventDefault();
      };
      this.element = shared2.session.shelves.length === 0 ? card("Data", "", empty("This keyspace lets nothing be browsed.")) : html("div", { class: "data" }, browser, this.detail.element, this.side);
    }
    shared;
    element;
    head = html("div", { class: "between" });
    search = html("input", { type: "search", placeholder: "Search", "aria-label": "Search", maxlength: 64 });
    list = html("div");
    side = html("div", { class: "side" });
    detail = new Detail((key) => this.go(this.link(this.folder, key)));
    shelf;
    folder = "";
    key = "";
    pages = [""];
    // where each begins, up to the present one
    listing;
    // or why there is none
    turn = 0;
    // another one when something else is listed
    fresh = /* @__PURE__ */ new Set();
    changes = [];
    feed;
    draw() {
      const { shelves } = this.shared.session;
      const [, name, folder = "", key = ""] = location.hash.split(":");
      const shelf = shelves.find((each) => each.name === name) ?? shelves[0];
      if (!shelf) return;
      if (shelf.name !== this.shelf?.name || valid(folder) !== this.folder) {
        [this.shelf, this.folder, this.changes, this.feed, this.search.value] = [shelf, valid(folder), [], void 0, ""];
        this.turnTo([""]);
      }
      if (this.key !== (this.key = valid(key)) && this.key && innerWidth < 800) this.detail.element.scrollIntoView();
      this.detail.choose(shelf.name, this.key);
      update(
        this.head,
        shelves.length === 1 ? html("h2", {}, shelf.name) : choice("Shelves", shelves.map((each) => [each.name, each.name]), shelf.name, (chosen) => this.go(`#data:${chosen}`)),
        shelf.editable ? button("New", () => this.detail.create(this.folder)) : html("small", { class: "soft" }, "read-only")
      );
      const focused = this.list.contains(document.activeElement);
      update(this.list, shelf.separator !== "" && this.crumbs(shelf), ...this.rows());
      if (focused && !this.list.contains(document.activeElement)) this.list.focus();
      const own = this.shared.overview?.keyspaces[0]?.whole;
      const writes = shelves.find((each) => each.separator !== "") ?? shelf;
      update(this.side, this.live(), this.hot("Hot keys", own?.hot_keys ?? [], (each) => this.link("", each, writes)), this.hot("Hot ranges", own?.hot_ranges ?? [], (each) => writes.separator && this.link(each, "", writes)));
    }
    async poll() {
      if (!this.shelf) return;
      const [session] = await Promise.all([call("session"), this.load(), this.follow(), this.detail.poll()]);
      this.shared.session.shelves = session.shelves;
      this.draw();
    }
    // A search that takes many calls is not repeated by itself.
    async load() {
      const { turn, listing: before } = this;
      if (typeof before === "object" && before.calls > 3) return;
      let listing = { rows: [], next: this.pages.at(-1), calls: 0 };
      try {
        do {
          const part = await call("list", { shelf: this.shelf.name, folder: this.folder, search: this.search.value, from: listing.next });
          if (turn !== this.turn) return;
          listing = { rows: [...listing.rows, ...part.rows], next: part.next, calls: listing.calls + 1 };
        } while (listing.next !== "" && listing.rows.length < enough / 2 && listing.calls < mostCalls);
      } catch (error) {
        if (!(error instanceof Refused) || ![403, 410].includes(error.status)) throw error;
        listing = error.message;
      }
      if (turn !== this.turn) return;
      this.listing = listing;
      if (typeof before === "object" && typeof listing === "object") this.compare(before, listing);
    }
    // A row that a full page has pushed out, or pulled in, has not changed.
    compare(before, now) {
      const old = new Map(before.rows.map((each) => [each.key, JSON.stringify(each)]));
      const known = now.rows.findLastIndex((each) => old.has(each.key));
      const changed = now.rows.filter((each, at) => old.get(each.key) !== JSON.stringify(each) && (before.next === "" || known < 0 || at <= known));
      this.fresh = new Set(changed.map((each) => each.key));
      if (this.shelf.has_changes) return;
      const kept = before.rows.map((each) => now.rows.some((row) => row.key === each.key));
      const gone = before.rows.filter((_, at) => !kept[at] && (now.next === "" || at < kept.lastIndexOf(true)));
      this.note([...changed, ...gone.map((each) => ({ ...each, preview: "", note: "gone", level: "critical" }))], Date.now());
    }
    async follow() {
      const { folder, feed: before } = this;
      if (!this.shelf.has_changes) return;
      const feed = await call("changes", { folder, since: before?.upto ?? 0 });
      if (folder !== this.folder || before !== this.feed) return;
      this.feed = feed;
      this.note(feed.rows, before ? Date.now() : 0);
    }
    note(rows, at) {
      const all = [...rows.map((each) => ({ ...each, at })).reverse(), ...this.changes];
      this.changes = all.filter((each, place2) => all.findIndex(({ key }) => key === each.key) === place2).slice(0, 7);
    }
    turnTo(pages) {
      [this.pages, this.listing, this.fresh] = [pages, void 0, /* @__PURE__ */ new Set()];
      this.list.tabIndex = -1;
      ++this.turn;
      this.shared.refresh();
    }
    go(hash) {
      location.hash = hash;
      this.shared.refresh();
    }
    link(folder, key, shelf = this.shelf) {
      return `#data:${shelf.name}:${folder}:${key}`;
    }
    crumbs({ name, separator }) {
      const parts = atob(this.folder).split(separator).slice(0, -1);
      const links = parts.map((part, at) => html("a", { href: this.link(btoa(parts.slice(0, at + 1).join(separator) + separator), "") }, oneLine(btoa(part + separator))));
      return html("nav", { class: "crumbs", "aria-label": "Folders" }, html("a", { href: this.link("", "") }, `all ${name}`), ...links);
    }
    rows() {
      const { listing, pages } = this;
      if (listing === void 0) return [empty("…")];
      if (typeof listing === "string") return [empty(listing), pages.length > 1 && button("First page", () => this.turnTo([""]))];
      const nothing = listing.next !== "" ? "Nothing so far. The next page looks further." : this.search.value ? "Nothing is found." : "There is nothing here.";
      const turner = html(
        "div",
        { class: "between turner" },
        button("Previous", () => this.turnTo(pages.slice(0, -1)), { disabled: pages.length === 1 }),
        html("small", { class: "soft" }, `page ${pages.length}`),
        button("Next", () => this.turnTo([...pages, listing.next]), { disabled: listing.next === "" })
      );
      return [listing.rows.length === 0 ? empty(nothing) : html("ul", { class: "rows" }, ...listing.rows.map((each) => this.row(each))), (pages.length > 1 || listing.next !== "") && turner];
    }
    row(row) {
      const name = oneLine(btoa(atob(row.key).slice(atob(this.folder).length))) || oneLine(row.key);
      const inside = this.link(row.item ? btoa(atob(row.key) + this.shelf.separator) : row.key, row.item ? row.key : "");
      return html(
        "li",
        { class: `row ${this.fresh.has(row.key) ? "fresh" : ""}`, "data-key": row.key },
        html(
          "a",
          { href: row.folder ? inside : this.link(this.folder, row.key), class: row.folder ? "folder" : "", "aria-current": row.key === this.key && "true" },
          html("b", {}, row.level !== "note" && sign(row.level), name),
          html("small", {}, row.note),
          row.preview !== "" && html("code", {}, shown(row.preview, true))
        )
      );
    }
    live() {
      const lines = this.changes.map(
        (each) => html("li", { class: each.level }, html("a", { href: this.link(this.folder, each.key) }, oneLine(each.key)), html("small", {}, [each.note, each.at > 0 && clock(each.at)].filter(Boolean).join(" · ")))
      );
      const waits = this.shelf.has_changes ? "Writes appear here as they happen." : "Changes of the listed rows appear here.";
      return card("Live changes", "live", lines.length > 0 ? html("ol", {}, ...lines) : empty(waits), !!this.feed?.skipped && html("small", { class: "soft" }, "More has changed than is shown."));
    }
    hot(title, all, link) {
      const seen = all.filter((each) => each.key !== "" && each.writes >= 0.05);
      const bar = (each) => html("li", { style: `--share: ${Math.round(100 * each.writes / seen[0].writes)}%` }, html("a", { href: link(each.key) || void 0 }, oneLine(each.key)), html("small", {}, `${count(each.writes)}/s`));
      return seen.length > 0 && card(title, "hot", html("ol", {}, ...seen.slice(0, 5).map(bar)));
    }
  };
  function valid(bytes) {
    try {
      return btoa(atob(bytes));
    } catch {
      return "";
    }
  }

  // ../../../host/dashboard/page/chart.ts
  var [height, top, bottom] = [116, 16, 22];
  var Chart = class {
    // a time; else the latest
    constructor(title, words, lines, zeroCounts = false) {
      this.title = title;
      this.words = words;
      this.lines = lines;
      this.zeroCounts = zeroCounts;
      this.element = html("figure", { class: "card chart", tabindex: 0, "aria-label": title });
      this.element.onpointermove = (event) => {
        const box = this.element.querySelector("svg")?.getBoundingClientRect();
        if (box && this.overview) this.choose(this.overview.at - spanOf(this.overview) * (1 - (event.clientX - box.left) / box.width));
      };
      this.element.onpointerleave = this.element.onblur = () => this.choose(void 0);
      this.element.onkeydown = (event) => {
        const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
        if (by && this.overview) this.choose((this.moment()?.at ?? 0) + by * this.overview.step);
      };
    }
    title;
    words;
    lines;
    zeroCounts;
    element;
    overview;
    chosen;
    draw(overview) {
      this.overview = overview;
      const { moments, at, step } = overview;
      const span = spanOf(overview);
      const width2 = Math.max(this.element.clientWidth - 32, 100);
      const values = moments.flatMap((each) => this.lines.map(([field]) => each[field])).filter((each) => each > 0).sort((a, b) => a - b);
      const highest = rounded(this.zeroCounts ? Math.max(1, ...values) : values[Math.floor(values.length * 0.97)] ?? 1);
      const x = (when) => Math.max(0, Math.round(10 * width2 * (1 - (at - when) / span)) / 10);
      const y = (value) => Math.round(10 * (height - bottom - Math.min(value / highest, 1) * (height - top - bottom))) / 10;
      const paths = this.lines.map(([field], number) => {
        const runs = [];
        for (const each of moments.filter((moment) => this.zeroCounts || moment[field] > 0)) {
          if (each.at - (runs.at(-1)?.at(-1)?.at ?? 0) > 2.5 * step) runs.push([]);
          runs.at(-1).push(each);
        }
        const line = (run) => `M${run.map((each) => `${x(each.at)},${y(each[field])}`).join("L")}h0.1`;
        const area = runs.map((run) => `${line(run)}V${y(0)}H${x(run[0].at)}Z`).join("");
        return svg("g", { class: `line-${number}` }, number === 0 && svg("path", { class: "area", d: area }), svg("path", { d: runs.map(line).join("") }));
      });
      const elections = overview.events.filter(({ event }) => event.kind === "election" && event.level === "note" && event.at > at - span);
      const now = this.moment();
      const figure = (field) => now && (this.zeroCounts || now[field] > 0) ? this.words(now[field]) : "–";
      update(
        this.element,
        html("figcaption", {}, html("h3", {}, this.title), html("time", {}, this.chosen !== void 0 && now ? clock(now.at) : "")),
        html("p", { class: "figures" }, ...this.lines.map(([field, says], number) => html("span", { class: `line-${number}` }, html("b", {}, figure(field)), html("small", {}, says)))),
        svg(
          "svg",
          { width: width2, height, "aria-hidden": "true" },
          ...[0, 0.5, 1].map((part) => svg("line", { class: "rule", x1: 0, x2: width2, y1: y(part * highest), y2: y(part * highest) })),
          svg("text", { x: 0, y: top - 4 }, this.words(highest)),
          svg("text", { x: 0, y: height - 3 }, `${time(span)} ago`),
          svg("text", { x: width2, y: height - 3, "text-anchor": "end" }, "now"),
          svg("path", { class: "elections", d: elections.map(({ event }) => `M${x(event.at)},${y(0) + 1}l3.5,6h-7Z`).join("") }),
          ...paths.reverse(),
          this.chosen !== void 0 && now && svg("line", { class: "cursor", x1: x(now.at), x2: x(now.at), y1: top, y2: y(0) })
        )
      );
    }
    moment() {
      const miss = (each) => Math.abs(each.at - (this.chosen ?? this.overview.at));
      return this.overview?.moments.toSorted((a, b) => miss(a) - miss(b))[0];
    }
    choose(when) {
      this.chosen = when;
      if (this.overview) this.draw(this.overview);
    }
  };
  function spanOf({ moments, at, span }) {
    return Math.min(span, Math.max(3e4, at - (moments[0]?.at ?? at)));
  }
  function rounded(value) {
    const power = 10 ** Math.floor(Math.log10(value));
    return power * ([1, 1.5, 2, 3, 5].find((each) => each * power >= value) ?? 10);
  }

  // ../../../host/dashboard/page/dev.ts
  var DevButtons = class {
    constructor(shared2) {
      this.shared = shared2;
    }
    shared;
    rows = html("div", { class: "deeds" });
    problem = html("p", { class: "problem", role: "alert" });
    element = card("Try it: these are real processes", "dev", this.rows, this.problem);
    draw({ dev, self, keyspaces }) {
      const { protocols } = this.shared.session;
      const own = keyspaces[0]?.whole;
      const running = dev.filter((each) => each.runs);
      const power = (each) => {
        const refuge = each.runs && each.node.toString(16) === self ? running.find((other) => other !== each)?.url : void 0;
        const act = () => void this.order({ deed: each.runs ? "kill" : "start", node: each.node }, refuge);
        return button(`${each.runs ? "Kill" : "Start"} n${each.node}`, act, { class: each.runs ? "" : "undo", disabled: each.runs && running.length === 1 });
      };
      const pairs = dev.flatMap((one) => dev.filter((other) => one.node < other.node).map((other) => [one, other]));
      const link = ([one, other]) => {
        const cut = one.cut_from.includes(other.node);
        const act = () => void this.order({ deed: cut ? "mend" : "cut", node: one.node, other: other.node });
        return button(`${cut ? "Mend" : "Cut"} n${one.node}–n${other.node}`, act, { class: cut ? "undo" : "" });
      };
      const group = (title, ...buttons) => html("div", { role: "group", "aria-label": title }, html("small", {}, title), html("div", {}, ...buttons));
      update(
        this.rows,
        group("Nodes", ...dev.map(power)),
        pairs.length > 0 && group("Links", ...pairs.map(link)),
        own?.byzantine === false && group("Protocol", choice("Protocol", protocols.map((each) => [each, each]), own.protocol, (protocol) => void this.order({ protocol })))
      );
    }
    async order(fields, refuge) {
      try {
        await call("dev", fields);
        this.problem.textContent = "";
      } catch (error) {
        if (!refuge) this.problem.textContent = why(error);
      }
      const there = refuge && dashboardAt(refuge);
      if (there) location.assign(there);
      else setTimeout(() => this.shared.refresh(), 600);
    }
  };

  // ../../../host/dashboard/page/map.ts
  var [width, height2] = [340, 230];
  var golden = Math.PI * (3 - Math.sqrt(5));
  var states = { answers: "up", silent: "silent", beyond: "cut off from here", down: "down" };
  function map({ nodes, keyspaces }) {
    const own = keyspaces[0];
    const crowded = nodes.length > 9;
    const radius = crowded ? Math.min(15, 78 / Math.sqrt(nodes.length)) : nodes.length > 5 ? 22 : 30;
    const spots = nodes.map((_, at) => {
      const angle = (crowded ? golden * at : 2 * Math.PI * at / nodes.length) - Math.PI / 2;
      const far = nodes.length === 1 ? 0 : (height2 / 2 - radius - 4) * (crowded ? Math.sqrt((at + 0.5) / nodes.length) : 1);
      const triangle = nodes.length === 3;
      return { x: width / 2 + far * Math.cos(angle) * (triangle ? 1.6 : 1.35), y: height2 / 2 + (triangle ? far * (1.25 * Math.sin(angle) + 0.3) : far * Math.sin(angle)) };
    });
    const links = (crowded ? [] : nodes).flatMap(
      (from, a) => nodes.slice(0, a).map((to, b) => {
        const told = [from.round_trips[b], to.round_trips[a]].filter((each) => each !== void 0);
        const trip = told.some((each) => each < 0) || told.length === 0 ? -1 : Math.max(...told);
        const dead = from.reach === "down" || to.reach === "down" || told.length === 0;
        const [p, q] = [spots[a], spots[b]];
        const label = nodes.length > 3 || dead || trip === 0 ? "" : trip < 0 ? "no link" : time(trip);
        return svg(
          "g",
          { class: `link ${dead ? "dead" : trip < 0 ? "cut" : ""}` },
          svg("line", { x1: p.x, y1: p.y, x2: q.x, y2: q.y }),
          svg("text", { x: (p.x + q.x) / 2, y: (p.y + q.y) / 2 + 4 }, label)
        );
      })
    );
    const bodies = nodes.map((node, at) => {
      const member = own?.members.find((each) => each.node === node.id);
      const leads = own?.whole.leader === node.id;
      const role = node.reach === "down" ? "down" : leads ? "leads" : node.reach === "beyond" ? "apart" : node.reach === "silent" ? "silent" : member?.votes === false ? "learns" : "";
      const name = [...node.name].length > 7 ? `…${[...node.name].slice(-6).join("")}` : node.name;
      return svg(
        "g",
        { class: `node ${node.reach} ${leads ? "leads" : ""} ${member ? "member" : ""}`, transform: `translate(${spots[at].x} ${spots[at].y})` },
        svg("title", {}, `${node.name}: ${states[node.reach]}${leads ? ", leads" : ""}`),
        svg("circle", { r: radius }),
        !crowded && svg("text", { class: "name", y: role ? 0 : 5, "font-size": Math.min(16, radius * 2.6 / name.length) }, name),
        !crowded && svg("text", { class: "role", y: radius * 0.48 }, role)
      );
    });
    const up = nodes.filter((each) => each.reach !== "down").length;
    return svg("svg", { viewBox: `0 0 ${width} ${height2}`, class: crowded ? "crowd" : "", role: "img", "aria-label": `${up} of ${nodes.length} nodes are up` }, ...links, ...bodies);
  }

  // ../../../host/dashboard/page/tables.ts
  var levels = { answers: "fine", silent: "warning", beyond: "warning", down: "critical" };
  function keyspaceTable(overview, keyspaces, own) {
    const name = namer(overview);
    const shards = new Map(overview.keyspaces.flatMap(({ whole }) => whole.shards.map((each) => [each.keyspace, `shard of ${whole.keyspace}${each.from ? `, from ${oneLine(each.from)}` : ""}`])));
    const chip = (member, leads) => {
      const says = member.reach !== "answers" ? states[member.reach] : member.rejoining ? "recovers" : leads ? "leads" : !member.votes ? "learns" : "";
      return html("span", { class: `chip ${member.reach} ${leads ? "leads" : ""}` }, name(member.node), says && html("small", {}, says));
    };
    const rows = keyspaces.map(({ whole, members, level }) => {
      const there = members.map((each) => dashboardAt(each.url)).find((each) => each);
      const href = whole.keyspace === own ? "#data" : there;
      const kind = [whole.model, whole.protocol, whole.epoch > 0 && `term ${whole.epoch}`, whole.asleep && "asleep", whole.shards.length > 0 && `${whole.shards.length} shard${whole.shards.length === 1 ? "" : "s"}`, shards.get(whole.keyspace)];
      const lags = members.flatMap((each) => each.lag ?? []);
      const used = whole.quota > 0 ? `${size(whole.bytes)} of ${size(whole.quota)}` : whole.bytes > 0 ? size(whole.bytes) : "";
      return [
        html("div", { class: "named" }, sign(level === "note" ? "fine" : level), html("p", {}, href ? html("a", { href }, whole.keyspace) : html("b", {}, whole.keyspace), html("small", {}, kind.filter(Boolean).join(" · ")))),
        html("div", { class: "chips" }, ...members.map((each) => chip(each, each.node === whole.leader))),
        html("span", { class: "soft" }, whole.facts.map((each) => `${each.name} ${/^\d+$/.test(each.value) ? Number(each.value).toLocaleString("en") : each.value}`).join(" · ")),
        used,
        lags.length > 0 ? count(Math.max(...lags)) : "–",
        count(whole.writes)
      ];
    });
    return table(["Keyspace", "Members", "?Holds", "?>Size", ">Lag", "?>Writes/s"], rows);
  }
  function nodeTable(nodes) {
    const rows = nodes.map((node) => {
      const told = (says) => node.reach === "answers" ? says : "–";
      const about = [node.reach === "answers" ? `up ${time(Math.max(1e3, Math.floor(node.uptime / 1e3) * 1e3))}` : states[node.reach], node.duty, node.zone && `zone ${node.zone}`, node.version];
      return [
        html("div", { class: "named" }, sign(levels[node.reach]), html("p", {}, html("b", {}, node.name), html("small", {}, about.filter(Boolean).join(" · ")))),
        `${node.leads} of ${node.replicas}`,
        told(count(node.writes + node.reads)),
        told(node.flush > 0 ? time(node.flush) : "–"),
        told(size(node.bytes_on_disk)),
        told(size(node.free_bytes))
      ];
    });
    return table(["Node", ">Leads", "?>Requests/s", ">Flush", "?>On disk", "?>Free"], rows);
  }
  var shades = [1, 5, 20, 80, Infinity];
  var shade = (trip) => !trip ? "unknown" : trip < 0 ? "broken" : `shade-${shades.findIndex((each) => trip <= each)}`;
  function roundTrips({ nodes }) {
    if (nodes.length <= 7) {
      const cell = (trip) => html("td", { class: shade(trip) }, !trip ? "" : trip < 0 ? "no link" : time(trip));
      const head = html("tr", {}, html("td"), ...nodes.map((each) => html("th", { scope: "col" }, each.name)));
      const rows = nodes.map((from) => html("tr", {}, html("th", { scope: "row" }, from.name), ...nodes.map((_, to) => cell(from.round_trips[to]))));
      return [html("div", { class: "wide" }, html("table", { class: "matrix" }, head, ...rows))];
    }
    const paths = /* @__PURE__ */ new Map();
    let longest = { trip: 0, says: "No round trip was measured." };
    nodes.forEach((from, y) => {
      from.round_trips.forEach((trip, x) => {
        if (trip !== 0) paths.set(shade(trip), `${paths.get(shade(trip)) ?? ""}M${x},${y}h1v1h-1Z`);
        if (trip > longest.trip) longest = { trip, says: `The longest is ${time(trip)}, from ${from.name} to ${nodes[x].name}.` };
      });
    });
    const legend = [...shades.map((each, at) => [`shade-${at}`, each === Infinity ? "longer" : `up to ${time(each)}`]), ["broken", "no link"], ["unknown", "not measured"]];
    const picture = svg("svg", { viewBox: `0 0 ${nodes.length} ${nodes.length}`, role: "img", "aria-label": longest.says }, ...[...paths].map(([name, d]) => svg("path", { class: name, d })));
    const words = html("div", {}, html("p", {}, `A row and a column for each node. ${longest.says}`), ...legend.map(([name, says]) => html("p", { class: "soft" }, html("i", { class: name }), says)));
    return [html("div", { class: "heat" }, picture, words)];
  }

  // ../../../host/dashboard/page/health.ts
  var headlines = { fine: "Healthy", note: "Healthy", warning: "Needs attention", critical: "Not healthy" };
  var few = 8;
  var Health = class {
    constructor(shared2) {
      this.shared = shared2;
      this.dev = new DevButtons(shared2);
      this.find.oninput = () => {
        shared2.find = this.find.value;
        shared2.refresh();
      };
      const charts = html("div", { class: "charts" }, ...this.charts.map((each) => each.element));
      const keyspaces = card("Keyspaces", "keyspaces", this.find, this.keyspaces);
      this.element = html("div", { class: "health" }, this.hero, shared2.session.dev && this.dev.element, this.span, charts, keyspaces, this.below);
    }
    shared;
    element;
    verdict = html("div", { class: "verdict", role: "status" });
    map = html("div", { class: "map" });
    hero = html("section", { "aria-label": "Diagnosis" }, this.verdict, this.map);
    dev;
    span = html("div", { class: "between" });
    charts = [
      new Chart("Requests a second", count, [["writes", "writes"], ["reads", "linearizable reads"]], true),
      new Chart("Latency", time, [["write", "write"], ["read", "read"], ["slowest_write", "slowest write"]]),
      new Chart("Flush of the log", time, [["flush", "mean"]])
    ];
    find = html("input", { type: "search", placeholder: "Find a keyspace", "aria-label": "Find a keyspace" });
    keyspaces = html("div");
    below = html("div", { class: "below" });
    opened = /* @__PURE__ */ new Set();
    draw() {
      const { overview, span } = this.shared;
      this.element.hidden = !overview;
      if (!overview) return;
      this.hero.className = `card hero ${overview.verdict.level}`;
      update(this.verdict, ...verdict(overview));
      update(this.map, map(overview));
      this.dev.draw(overview);
      update(
        this.span,
        html("h2", {}, "Load", html("small", {}, "an election")),
        choice("Span of the charts", [["minutes", "Last 5 minutes"], ["hour", "Last hour"]], span, (chosen) => {
          this.shared.span = chosen;
          this.shared.refresh();
        })
      );
      for (const chart of this.charts) chart.draw(overview);
      this.find.hidden = overview.keyspace_count <= few;
      const troubledFirst = overview.nodes.length <= few ? overview.nodes : overview.nodes.toSorted((a, b) => +(a.reach === "answers") - +(b.reach === "answers"));
      const left = this.shared.find === "" ? overview.keyspace_count - overview.keyspaces.length : 0;
      update(
        this.keyspaces,
        ...this.some("keyspaces", overview.keyspaces, (rows) => keyspaceTable(overview, rows, this.shared.session.keyspace)),
        left > 0 && this.opened.has("keyspaces") && empty(`${left} more are left out. Find one by its name.`)
      );
      update(
        this.below,
        html("div", {}, card("Nodes", "nodes", ...this.some("nodes", troubledFirst, nodeTable)), overview.nodes.length > 1 && card("Round trips", "trips", ...roundTrips(overview)), overview.open_ports.length > 0 && card("Open to anybody", "open", ...this.some("open", overview.open_ports, openPorts))),
        card("Timeline", "events", ...this.some("events", overview.events, (rows) => timeline(overview, rows)))
      );
    }
    some(name, all, show) {
      const open = this.opened.has(name);
      const toggle = () => {
        if (!this.opened.delete(name)) this.opened.add(name);
        this.draw();
      };
      return [show(open ? all : all.slice(0, few)), all.length > few && button(open ? "Show fewer" : `Show all ${all.length}`, toggle, { class: "more" })];
    }
  };
  function verdict({ verdict: verdict2, findings }) {
    const says = (each) => each.says + (each.more > 0 ? ` And ${each.more} more like it.` : "");
    const others = findings.slice(verdict2.level === "fine" ? 0 : 1);
    return [
      html("p", { class: "headline" }, sign(verdict2.level), headlines[verdict2.level]),
      html("h1", {}, says(verdict2)),
      html("p", { class: "next" }, verdict2.level !== "fine" && html("b", {}, "Next"), html("span", {}, ...withCode(verdict2.next))),
      others.length > 0 && html("ul", { class: "findings" }, ...others.map((each) => html("li", {}, sign(each.level), html("p", {}, says(each), " ", html("span", { class: "soft" }, ...withCode(each.next))))))
    ];
  }
  function openPorts(all) {
    return html("div", {}, facts(all.map((each) => ({ name: each.keyspace ? `${each.use} of ${each.keyspace}` : each.use, value: each.urls.join(" ") }))));
  }
  function withCode(text) {
    return text.split(/`(quorate [a-z ]+)`/).map((part, at) => at % 2 === 0 ? part : html("code", {}, part));
  }
  function timeline(overview, events) {
    if (events.length === 0) return empty("No election, change or alarm in the last hour.");
    const name = namer(overview);
    const lines = events.map(({ event, seen_by }) => {
      const by = seen_by.length > 3 ? `${seen_by.length} nodes` : seen_by.map(name).sort().join(", ");
      const where = [overview.keyspace_count > 1 && event.keyspace, event.kind !== "start" && `seen by ${by}`].filter(Boolean).join(" · ");
      return html("li", { class: event.kind }, html("time", {}, clock(event.at)), sign(event.level), html("p", {}, event.says, html("small", {}, where)));
    });
    return html("ol", {}, ...lines);
  }

  // ../../../host/dashboard/page/login.ts
  function loginForm(session, enter2) {
    const name = html("input", { autocomplete: "username", autocapitalize: "off" });
    const secret = html("input", { type: "password", autocomplete: "current-password" });
    const problem = html("p", { class: "problem", role: "alert" });
    const form = html(
      "form",
      { class: "card login" },
      html("h1", {}, `Log in to ${session.keyspace}`),
      html("p", { class: "soft" }, "This node checks it by itself, so it works without a quorum. The page forgets it when you leave."),
      session.asks === "user" && html("label", {}, "User", name),
      session.asks !== "nothing" && html("label", {}, session.asks === "token" ? "Token" : "Password", secret),
      problem,
      html("button", { class: "main" }, "Log in")
    );
    form.onsubmit = (event) => {
      event.preventDefault();
      enter2(name.value, session.asks === "token" ? secret.value.trim() : secret.value).then(
        (admitted) => problem.textContent = admitted ? "" : "That login is refused.",
        (error) => problem.textContent = why(error)
      );
    };
    return form;
  }

  // ../../../host/dashboard/page/messages.ts
  var untilLinkedAgain = 4e3;
  var Messages = class {
    constructor(shared2) {
      this.shared = shared2;
      this.stage.append(
        html(
          "div",
          { class: "invitation" },
          html("h1", {}, "The live cluster, message by message"),
          html("p", {}, "Each member records what it sends, hears and writes. Then you play it, pause it, and step back."),
          html("p", { class: "soft" }, "A recording has no values, and only the keys that you may see. Nothing is recorded until you ask.")
        )
      );
      this.element = html("div", { class: "messages" }, html("div", { class: "tools" }, this.keyspace, this.length, this.buttons, this.state), this.stage);
    }
    shared;
    element;
    keyspace = html("select", { "aria-label": "Keyspace" });
    length = html("select", { "aria-label": "Length" }, ...[1, 3, 10].map((each) => html("option", { value: each * 1e3, selected: each === 3 }, `${each} s`)));
    buttons = html("div", { class: "tools" });
    state = html("span", { class: "soft", role: "status" });
    stage = html("div", { class: "card stage" });
    records = false;
    draw() {
      const { overview, session } = this.shared;
      const names = overview?.keyspaces.map((each) => each.whole.keyspace) ?? [session.keyspace];
      update(this.keyspace, ...names.toSorted((a, b) => +(b === session.keyspace) - +(a === session.keyspace) || a.localeCompare(b)).map((each) => html("option", { value: each }, each)));
      const press = (says, deed, least = 0) => button(says, () => void this.record(deed, least), { class: deed ? "" : "main", "aria-disabled": String(this.records) });
      const leader = overview?.keyspaces.find((each) => each.whole.keyspace === this.keyspace.value)?.whole.leader;
      update(
        this.buttons,
        press("Record"),
        session.dev && session.shelves.some((each) => each.editable) && this.keyspace.value === session.keyspace && press("Record a write", () => this.write()),
        session.dev && !!leader && press("Record an election", () => call("dev", { deed: "isolate", node: parseInt(leader, 16) }), untilLinkedAgain)
      );
    }
    async write() {
      const shelf = this.shared.session.shelves.find((each) => each.editable).name;
      const key = base64(shelf === "znodes" ? "/hello" : "hello");
      const { stamp } = await call("item", { shelf, key });
      await call("edit", { shelf, key, stamp, value: base64(`world at ${clock(Date.now())}`) });
    }
    async record(deed, least) {
      if (this.records) return;
      this.records = true;
      this.state.textContent = "Recording …";
      this.draw();
      try {
        const ms = Math.max(Number(this.length.value), least);
        const [film] = await Promise.all([call("record", { keyspace: this.keyspace.value, ms }), deed && pause(500).then(deed)]);
        const frame = html("iframe", { src: "player", title: "The recording" });
        frame.onload = () => {
          frame.contentWindow.postMessage(film, location.origin);
          frame.focus();
        };
        this.stage.replaceChildren(frame);
        this.state.textContent = `${film.filter((each) => each.event === "send").length} messages, recorded at ${clock(Date.now())}`;
      } catch (error) {
        this.state.textContent = why(error);
      }
      this.records = false;
      this.draw();
    }
  };

  // ../../../host/dashboard/page/app.ts
  var shared = {
    session: { keyspace: "", asks: "nothing", admitted: false, name: "", shelves: [], dev: false, protocols: [] },
    span: "minutes",
    find: "",
    refresh: () => wake()
  };
  var views = /* @__PURE__ */ new Map();
  var asksLogin = false;
  var wake = () => {
  };
  function current() {
    const name = /^#(messages|data)/.exec(location.hash)?.[1] ?? "health";
    return [name, asksLogin ? void 0 : views.get(name)];
  }
  function draw() {
    const [name, view] = current();
    const { session, overview } = shared;
    for (const link of document.querySelectorAll("nav a")) link.ariaCurrent = link.getAttribute("href") === `#${name}` ? "page" : null;
    if (view && view.element.parentNode === null) place("view").replaceChildren(view.element);
    view?.draw();
    const level = overview?.verdict.level ?? "fine";
    document.title = `${level === "fine" ? "" : `(${level}) `}${session.keyspace} · Quorate`;
    const grave = overview !== void 0 && level === "critical" && name !== "health";
    update(place("alarm"), grave && `${overview.verdict.says} `, grave && html("a", { href: "#health" }, "See Health"));
    update(
      place("where"),
      html("span", {}, html("b", {}, session.keyspace), overview && ` at ${namer(overview)(overview.self)}`),
      !asksLogin && isLoggedIn() && button(`Log out ${session.name}`.trim(), () => void enter("", "")),
      !asksLogin && !isLoggedIn() && session.asks !== "nothing" && button("Log in", askLogin)
    );
  }
  function askLogin() {
    asksLogin = true;
    const form = loginForm(shared.session, enter);
    place("view").replaceChildren(form);
    form.querySelector("input")?.focus();
    draw();
  }
  async function enter(name, secret) {
    logIn(name, secret);
    views = /* @__PURE__ */ new Map();
    delete shared.overview;
    shared.session = await call("session");
    if (shared.session.admitted) {
      asksLogin = false;
      views = /* @__PURE__ */ new Map([["health", new Health(shared)], ["messages", new Messages(shared)], ["data", new Data(shared)]]);
      wake();
    } else {
      logIn("", "");
      if (!asksLogin) askLogin();
    }
    draw();
    return shared.session.admitted;
  }
  function complain(error) {
    const { overview } = shared;
    const others = (overview?.keyspaces[0]?.members ?? []).filter((each) => each.node !== overview.self && dashboardAt(each.url));
    update(
      place("trouble"),
      why(error),
      overview && ` This is how it was at ${clock(overview.at)}.`,
      others.length > 0 && " Ask another node: ",
      ...others.map((each) => html("a", { href: dashboardAt(each.url) }, namer(overview)(each.node)))
    );
  }
  async function poll() {
    if (asksLogin) return;
    if (views.size === 0 && !await enter("", "")) return;
    const asked = views;
    const [overview] = await Promise.all([call("overview", { span: shared.span, find: shared.find }), current()[1]?.poll?.()]);
    if (asked !== views) return;
    shared.overview = overview;
    draw();
  }
  async function watch() {
    for (; ; ) {
      const woken = new Promise((done) => wake = done);
      const begun = performance.now();
      try {
        if (!document.hidden) await poll();
        update(place("trouble"));
      } catch (error) {
        if (error instanceof Refused && error.status === 401) await enter("", "").catch(complain);
        else complain(error);
      }
      await Promise.race([woken, pause(Math.min(Math.max(1e3, 3 * (performance.now() - begun)), 4e3))]);
    }
  }
  addEventListener("hashchange", () => {
    draw();
    wake();
  });
  addEventListener("resize", draw);
  addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.target.matches("input, textarea, select")) return;
    if (event.key === "/") document.querySelector("input[type=search]")?.focus();
    else if (/^[123]$/.test(event.key)) document.querySelectorAll("nav a")[Number(event.key) - 1].click();
    else return;
    event.preventDefault();
  });
  void watch();
})();
