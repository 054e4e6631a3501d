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

  // state_text.ts
  function readState(text) {
    const found = { headline: "", values: [], parts: [] };
    const rest = text.replace(/\[([^\]]*=[^\]]*)\]/g, (_all, part) => {
      found.parts.push(part);
      return "";
    });
    const words = [];
    for (const word of rest.split(" ").filter((each) => each !== "")) {
      const equals = word.indexOf("=");
      if (equals > 0) found.values.push([word.slice(0, equals).replaceAll("_", " "), word.slice(equals + 1)]);
      else words.push(word);
    }
    const names = new Set(found.values.map(([name]) => name));
    if (names.size !== found.values.length) return { headline: text, values: [], parts: [] };
    found.headline = words.join(" ").replace(/^[a-z_]+ n\d+( |$)/, "");
    return found;
  }

  // cards.ts
  var mostParts = 2;
  var mostCards = 12;
  var Cards = class {
    constructor(player, chosen) {
      this.player = player;
      this.chosen = chosen;
    }
    player;
    chosen;
    element = html("div", { class: "cards" });
    opened = /* @__PURE__ */ new Set();
    shown = -1;
    openAll() {
      for (const id of this.player.run.nodes.keys()) this.opened.add(id);
    }
    draw() {
      const moment = this.player.moment;
      if (moment === this.shown) return;
      this.shown = moment;
      const nodes = this.player.run.sortedNodes;
      const only = this.chosen();
      const some = only === 0 ? nodes.slice(0, nodes.length > mostCards ? 0 : mostCards) : nodes.filter((node) => node.id === only);
      const more = only === 0 && nodes.length > mostCards;
      this.element.replaceChildren(
        ...some.map((node) => this.card(node, moment)),
        ...more ? [html("p", { class: "soft" }, "Click a node to see its state.")] : []
      );
    }
    redraw() {
      this.shown = -1;
      this.draw();
    }
    card(node, moment) {
      const told = node.told.at(moment);
      const card = html(
        "details",
        { class: `card ${node.looks(moment)}`, open: this.opened.has(node.id) },
        html(
          "summary",
          {},
          html("b", {}, `n${node.id}`),
          node.traitor && html("span", { class: "fault" }, "liar"),
          html("span", { class: "role" }, role(node, moment)),
          html("span", { class: node.told.changedAt(moment) ? "told fresh" : "told" }, told)
        ),
        node.alive.at(moment) && state(node, moment)
      );
      card.firstElementChild.addEventListener("click", () => this.opened.delete(node.id) || this.opened.add(node.id));
      return card;
    }
  };
  function role(node, moment) {
    if (!node.alive.at(moment)) return node.whyDown.at(moment) === "" ? "not there yet" : `down: ${node.whyDown.at(moment)}`;
    const { leader, epoch } = node.follows.at(moment);
    if (leader === node.id) return epoch === 0 ? "leads" : `leads epoch ${epoch}`;
    return leader === 0 ? "" : `follows n${leader}`;
  }
  function state(node, moment) {
    const now = readState(node.state.at(moment));
    const before = node.state.changedAt(moment) ? readState(node.state.at(moment - 1)) : now;
    const old = new Map(before.values);
    const parts = now.parts.slice(-mostParts);
    return html(
      "div",
      { class: "state" },
      html("p", { class: now.headline === before.headline ? "" : "fresh" }, now.headline),
      html(
        "dl",
        {},
        ...now.values.map(
          ([name, value]) => html("div", { class: old.get(name) === value ? "" : "fresh" }, html("dt", {}, name), html("dd", {}, value))
        )
      ),
      ...parts.map((part) => html("p", { class: "part" }, part)),
      now.parts.length > parts.length && html("p", { class: "soft" }, `and ${now.parts.length - parts.length} before`)
    );
  }

  // colours.ts
  var hues = 6;
  var reply = /(?<=.)(Reply|Ack|Response|Answer)$/;
  function isReply(type) {
    return reply.test(type);
  }
  function typeOf(message) {
    return message.replace(/^slot \d+: /, "").split(" ", 1)[0];
  }
  function stem(message) {
    return typeOf(message).replace(reply, "");
  }
  var Colours = class {
    stems;
    // the most frequent first
    hue = /* @__PURE__ */ new Map();
    constructor(run) {
      const count = /* @__PURE__ */ new Map();
      for (const { type } of run.messages) count.set(stem(type), (count.get(stem(type)) ?? 0) + 1);
      this.stems = [...count.keys()].sort((a, b) => count.get(b) - count.get(a));
      this.stems.forEach((name, i) => this.hue.set(name, i));
    }
    of(message) {
      const hue2 = this.hue.get(stem(message)) ?? hues;
      return hue2 < hues ? `var(--hue-${hue2})` : "var(--hue-rest)";
    }
  };

  // happening_text.ts
  var telling = /[ {](term|epoch|view|ballot|n|first|height|undone|node|key|value|accepted|promised|vote_granted|success|yes|commit|committed|entries|values|payload|number|next)=(\[[^\]=]*\]|command \d+|lie \d+|[^\s[{]+)/g;
  var asides = / (stamp|id)=\{[^}]*\}| (passage|updates|stable|changes|wanted|certificate|highest)=.*/g;
  function gist(says) {
    if (!says.includes("=")) return says.slice(says.indexOf(typeOf(says)) + typeOf(says).length);
    const found = /* @__PURE__ */ new Map();
    for (const [, name, value] of says.replace(asides, "").matchAll(telling)) {
      const words2 = value === "yes" || value === "no" ? answer(name, value) : `${name} ${value.replace(/[\]}]+$/, value.startsWith("[") ? "]" : "")}`;
      if (!found.has(name) && value !== "[]" && words2.length <= 40) found.set(name, words2);
    }
    const words = [/^slot \d+/.exec(says)?.[0], ...found.values()].filter(Boolean).slice(0, 3);
    return words.length === 0 ? "" : ` ${words.join(", ")}`;
  }
  function answer(name, value) {
    return name.startsWith("commit") ? value === "yes" ? "commit" : "abort" : value;
  }
  function isShown({ from, says }, hidden2) {
    return from === void 0 || !hidden2.has(stem(says));
  }
  function hasFields({ says, client, kind }) {
    return client === void 0 && kind !== "failure" && /^(slot \d+: )?[A-Z]\w+ .*=/.test(says);
  }
  function tell(happening, colours) {
    const { from, node, kind, says, client } = happening;
    if (client !== void 0) return html("span", {}, html("b", {}, `client ${client} ${kind === "ask" ? "→" : "←"} n${node} `), says);
    if (from === void 0) return html("span", { class: kind }, node !== 0 && html("b", {}, `n${node} `), inShort(happening));
    const type = typeOf(says);
    return html(
      "span",
      { class: kind },
      html("b", {}, `n${from} → n${node} `),
      html("span", { class: "type", style: `--hue: ${colours.of(type)}` }, type),
      gist(says),
      kind === "lost" && html("em", {}, " lost")
    );
  }
  function inShort(happening) {
    return hasFields(happening) ? typeOf(happening.says) + gist(happening.says) : happening.says;
  }
  function tellWithFields(happening, colours) {
    const told = tell(happening, colours);
    return hasFields(happening) ? html("details", {}, html("summary", {}, told), html("code", {}, happening.says)) : html("p", {}, told);
  }
  function clock(ms) {
    return `${ms.toLocaleString("en", { minimumFractionDigits: 3, maximumFractionDigits: 3 })} ms`;
  }

  // list.ts
  var around = 25;
  var milestones = /* @__PURE__ */ new Set(["node", "leader", "fault", "phase", "failure"]);
  var List = class {
    constructor(player, colours, hidden2, choose) {
      this.player = player;
      this.colours = colours;
      this.hidden = hidden2;
      this.choose = choose;
      const options = [
        ["all", "All events"],
        ["milestones", "Milestones"],
        ["clients", "Clients"],
        ...[...player.run.nodes.keys()].sort((a, b) => a - b).map((id) => [String(id), `Node n${id}`])
      ];
      for (const [value, text] of options) this.what.append(html("option", { value }, text));
      this.what.addEventListener("change", () => this.choose(Number(this.what.value) || 0));
      this.search.addEventListener("input", () => this.redraw());
      this.fields.addEventListener("change", () => this.redraw());
      const filter = html("div", { class: "filter" }, this.what, this.search, html("label", {}, this.fields, "Fields"));
      this.element = html("div", { class: "list" }, filter, this.rows);
      this.filter();
    }
    player;
    colours;
    hidden;
    choose;
    element;
    rows = html("ol");
    what = html("select", { "aria-label": "What to list" });
    search = html("input", { type: "search", placeholder: "Search", "aria-label": "Search" });
    fields = html("input", { type: "checkbox" });
    all = [];
    shown;
    // The node whose doings are listed; 0: not one in particular.
    get node() {
      return Number(this.what.value) || 0;
    }
    set node(id) {
      if (id !== 0) this.what.value = String(id);
      else if (this.node !== 0) this.what.value = "all";
    }
    draw() {
      const present = this.present();
      if (present === this.shown) return;
      this.shown = present;
      const first = Math.max(0, present - around);
      const some = this.all.slice(first, present + around);
      this.rows.replaceChildren(
        ...some.length === 0 ? [html("li", { class: "soft" }, "No event matches.")] : [],
        ...some.map((each, i) => this.row(each, first + i === present))
      );
      const row = this.rows.querySelector(".present");
      this.rows.scrollTop = row ? row.offsetTop - this.rows.clientHeight / 3 : 0;
    }
    redraw() {
      this.filter();
      this.shown = void 0;
      this.draw();
    }
    row(happening, present) {
      const time = clock(this.player.run.times[happening.moment] ?? 0);
      const fields = this.fields.checked && hasFields(happening) && html("code", {}, happening.says);
      const button2 = html("button", { type: "button" }, html("time", {}, time), tell(happening, this.colours), fields);
      button2.addEventListener("click", () => this.player.show(happening.moment));
      return html("li", { class: present ? "present" : "", "aria-current": present && "step" }, button2);
    }
    filter() {
      const what = this.what.value;
      const words = this.search.value.trim().toLowerCase();
      this.all = this.player.run.happenings.filter(
        (each) => (what === "all" || what === "milestones" && milestones.has(each.kind) || what === "clients" && each.client !== void 0 || this.node !== 0 && (each.node === this.node || each.from === this.node)) && isShown(each, this.hidden) && (words === "" || each.says.toLowerCase().includes(words))
      );
    }
    // The last that has happened.
    present() {
      let low = 0;
      let high3 = this.all.length;
      while (low < high3) {
        const middle2 = low + high3 >> 1;
        if (this.all[middle2].moment > this.player.moment) high3 = middle2;
        else low = middle2 + 1;
      }
      return low - 1;
    }
  };

  // controls.ts
  var icons = {
    play: "M4 2 L14 8 L4 14 Z",
    pause: "M4 2 H7 V14 H4 Z M10 2 H13 V14 H10 Z",
    back: "M11 2 L4 8 L11 14 Z",
    forward: "M5 2 L12 8 L5 14 Z",
    previous: "M2 2 H4 V14 H2 Z M14 2 L6 8 L14 14 Z",
    next: "M12 2 H14 V14 H12 Z M2 2 L10 8 L2 14 Z",
    slower: "M3 7 H13 V9 H3 Z",
    faster: "M3 7 H7 V3 H9 V7 H13 V9 H9 V13 H7 V9 H3 Z"
  };
  function icon(name) {
    return svg("svg", { viewBox: "0 0 16 16", "aria-hidden": "true" }, svg("path", { d: icons[name] }));
  }
  var Controls = class {
    constructor(player, hidden2) {
      this.player = player;
      this.hidden = hidden2;
      const step = (by) => () => this.step(by);
      const slower = () => player.faster(-1);
      const faster = () => player.faster(1);
      const toggle = () => player.toggle();
      this.play.addEventListener("click", toggle);
      this.element = html(
        "div",
        { class: "controls" },
        html(
          "span",
          { class: "steps" },
          button("previous", "To the previous milestone (Shift+Left)", () => this.leap(-1)),
          button("back", "One step back (Left)", step(-1)),
          this.play,
          button("forward", "One step forward (Right)", step(1)),
          button("next", "To the next milestone (Shift+Right)", () => this.leap(1))
        ),
        this.time,
        html("span", { class: "speed" }, button("slower", "Slower (-)", slower), this.pace, button("faster", "Faster (+)", faster))
      );
      const keys = {
        " ": toggle,
        ArrowLeft: step(-1),
        ArrowRight: step(1),
        "Shift+ArrowLeft": () => this.leap(-1),
        "Shift+ArrowRight": () => this.leap(1),
        Home: () => player.show(0),
        End: () => player.show(player.run.times.length - 1),
        "-": slower,
        "+": faster
      };
      document.addEventListener("keydown", (event) => {
        const writes = event.target instanceof HTMLElement && event.target.matches("select, input[type=search]");
        const presses = event.key === " " && event.target instanceof HTMLButtonElement;
        const act = keys[(event.shiftKey && event.key.startsWith("Arrow") ? "Shift+" : "") + event.key];
        if (!act || writes || presses || event.ctrlKey || event.metaKey || event.altKey) return;
        event.preventDefault();
        act();
      });
    }
    player;
    hidden;
    element;
    play = html("button", { type: "button", class: "play" });
    time = html("output", { class: "time" });
    pace = html("output", { class: "pace" });
    draw() {
      const { playing, time, speed } = this.player;
      const says = playing ? "Pause" : "Play";
      if (this.play.title !== `${says} (Space)`) {
        this.play.replaceChildren(icon(playing ? "pause" : "play"), says);
        this.play.title = `${says} (Space)`;
      }
      this.time.textContent = clock(time);
      this.pace.textContent = `${speed} ms a second`;
    }
    // To the next moment that the list tells of. In a scenario each one counts.
    step(by) {
      const { run } = this.player;
      const told = (moment2) => run.happeningsAt(moment2).some((each) => isShown(each, this.hidden));
      let moment = this.player.moment + by;
      while (!run.directed && moment > 0 && moment < run.times.length - 1 && !told(moment)) moment += by;
      this.player.show(moment);
    }
    leap(direction) {
      const { run, moment } = this.player;
      const all = run.happenings.filter((each) => milestones.has(each.kind)).map((each) => each.moment);
      const there = direction === 1 ? all.find((each) => each > moment) : all.findLast((each) => each < moment);
      this.player.show(there ?? (direction === 1 ? run.times.length - 1 : 0));
    }
  };
  function button(name, title, act) {
    const made = html("button", { type: "button", title, "aria-label": title }, icon(name));
    made.addEventListener("click", act);
    return made;
  }

  // legend.ts
  var signs = [
    ["reply", "a reply"],
    ["leads", "leads"],
    ["down", "down"],
    ["cut", "link cut"],
    ["liar", "liar"]
  ];
  function legend(run, colours, hidden2, changed) {
    const types = colours.stems.map((name) => {
      const box2 = html("input", { type: "checkbox", checked: !hidden2.has(name) });
      box2.addEventListener("change", () => {
        if (box2.checked) hidden2.delete(name);
        else hidden2.add(name);
        changed();
      });
      return html("label", { style: `--hue: ${colours.of(name)}` }, box2, name);
    });
    const used = signs.filter(([name]) => name !== "liar" || run.sortedNodes.some((node) => node.traitor));
    return html(
      "div",
      { class: "legend" },
      html("div", { class: "types" }, ...types),
      html("div", { class: "signs" }, ...used.map(([name, says]) => html("span", { class: name }, says)))
    );
  }

  // history.ts
  var History = class {
    constructor(first) {
      this.first = first;
    }
    first;
    since = [];
    values = [];
    // Moments never go back.
    set(moment, value) {
      const last = this.since.length - 1;
      if (this.since[last] === moment) {
        this.values[last] = value;
      } else if (value !== this.latest()) {
        this.since.push(moment);
        this.values.push(value);
      }
    }
    latest() {
      return this.values.length === 0 ? this.first : this.values[this.values.length - 1];
    }
    at(moment) {
      const after = firstAbove(this.since, moment);
      return after === 0 ? this.first : this.values[after - 1];
    }
    changedAt(moment) {
      return this.since[firstAbove(this.since, moment) - 1] === moment;
    }
  };
  function firstAbove(sorted, limit) {
    let low = 0;
    let high3 = sorted.length;
    while (low < high3) {
      const middle2 = low + high3 >> 1;
      if (sorted[middle2] > limit) high3 = middle2;
      else low = middle2 + 1;
    }
    return low;
  }

  // picture.ts
  function key(...signs2) {
    return html("p", { class: "key" }, ...signs2.map(([name, says]) => html("span", {}, html("i", { class: name }), says)));
  }
  function hue(number) {
    return `var(--hue-${number % 6})`;
  }
  function grouped(all, by) {
    const groups = /* @__PURE__ */ new Map();
    for (const each of all) {
      const group = groups.get(by(each));
      if (group) group.push(each);
      else groups.set(by(each), [each]);
    }
    return groups;
  }

  // blocks.ts
  var hidden = 50;
  var Blocks = class {
    constructor(run, act) {
      this.run = run;
      for (const { node, moment, is } of run.eventsOf(act, "block")) {
        if (!this.all.has(is.id)) this.all.set(is.id, { ...is, made: moment, shown: Infinity, final: /* @__PURE__ */ new Map(), lane: 0, pays: "" });
        const block2 = this.all.get(is.id);
        if (!run.lies(node)) block2.shown = Math.min(block2.shown, moment);
      }
      for (const { event, node, moment, is } of run.eventsOf(act, "head", "final")) {
        const block2 = this.all.get(is);
        if (block2) event === "head" ? this.follow(node, moment, block2) : this.finalise(node, moment, block2);
      }
      for (const { is, moment } of run.eventsOf(act, "slashed")) this.slashed.set(is, this.slashed.get(is) ?? moment);
      this.findDoubleSpends();
      this.layOut();
    }
    run;
    all = /* @__PURE__ */ new Map();
    // parents first
    heads = /* @__PURE__ */ new Map();
    finalHeight = /* @__PURE__ */ new Map();
    // of the honest nodes
    slashed = /* @__PURE__ */ new Map();
    // since which moment
    lanes = 1;
    // The chain that each honest node follows.
    chains(moment) {
      const chains = /* @__PURE__ */ new Map();
      for (const [node, head] of this.heads) {
        if (this.run.lies(node)) continue;
        const chain = /* @__PURE__ */ new Set();
        for (let block2 = head.at(moment); block2 && !chain.has(block2); block2 = this.all.get(block2.parent)) chain.add(block2);
        chains.set(node, chain);
      }
      return chains;
    }
    keptSecret(block2) {
      return this.run.lies(block2.producer) && (this.run.times[block2.shown] ?? Infinity) - this.run.times[block2.made] > hidden;
    }
    follow(node, moment, block2) {
      if (!this.heads.has(node)) this.heads.set(node, new History(void 0));
      this.heads.get(node).set(moment, block2);
    }
    finalise(node, moment, block2) {
      if (this.run.lies(node)) return;
      if (!block2.final.has(node)) block2.final.set(node, moment);
      if (!this.finalHeight.has(node)) this.finalHeight.set(node, new History(0));
      this.finalHeight.get(node).set(moment, block2.height);
    }
    findDoubleSpends() {
      const payments = [...this.all.values()].flatMap((block2) => block2.payments.map(([coin, to]) => ({ block: block2, coin, to })));
      for (const [coin, rivals] of grouped(payments, (each) => each.coin)) {
        if (!coin.startsWith("genesis/cheat") || new Set(rivals.map((each) => each.to)).size < 2) continue;
        for (const { block: block2, to } of rivals) block2.pays = block2.pays === "" ? to.split("/")[0] : "twice";
      }
    }
    // A branch keeps its lane for the whole run, so nothing jumps. The longest public one goes straight on.
    layOut() {
      const blocks = [...this.all.values()].sort((a, b) => b.height - a.height);
      const children = grouped(blocks, (block2) => this.all.has(block2.parent) ? block2.parent : "");
      const reach = /* @__PURE__ */ new Map();
      for (const block2 of blocks) reach.set(block2, Math.max(block2.height, ...(children.get(block2.id) ?? []).map((each) => reach.get(each))));
      for (const rivals of children.values())
        rivals.sort((a, b) => Number(this.keptSecret(a)) - Number(this.keptSecret(b)) || reach.get(b) - reach.get(a));
      const taken = [];
      const starts = [...children.get("") ?? []];
      for (const start of starts) {
        const branch = [];
        for (let block2 = start; block2; block2 = children.get(block2.id)?.[0]) {
          branch.push(block2);
          starts.push(...children.get(block2.id)?.slice(1) ?? []);
        }
        const [from, to] = [start.height - 1, branch.at(-1).height];
        let lane2 = 0;
        while (taken[lane2]?.some(([a, b]) => a < to && from < b)) ++lane2;
        (taken[lane2] ??= []).push([from, to]);
        for (const block2 of branch) block2.lane = lane2;
      }
      this.lanes = Math.max(taken.length, 1);
    }
  };

  // curve.ts
  var [left, top, bottom, high] = [38, 10, 34, 230];
  var Curve = class {
    constructor(player, subjects) {
      this.player = player;
      this.subjects = subjects;
      const { times } = player.run;
      const first = subjects[0];
      this.opens = first.from;
      this.pace = player.run.crowded ? (times[first.until] - times[first.from]) / 20 : void 0;
      this.choice.append(html("option", {}, "The latest news"), ...subjects.map((each) => html("option", {}, each.name)));
      this.choice.addEventListener("change", () => player.seek(player.time));
      const head = html("div", { class: "head" }, html("h2", {}, "Who knows"), subjects.length > 1 && this.choice);
      this.element = html("div", {}, head, this.counts, this.drawing);
    }
    player;
    subjects;
    element;
    opens;
    pace;
    dye = this;
    counts = html("p", { class: "key counts" });
    choice = html("select", { "aria-label": "Which news" });
    drawing = svg("svg", { class: "curve", height: high, role: "img", "aria-label": "How many nodes know" });
    colour(node, moment) {
      const version = this.subject().held.get(node)?.at(moment) ?? -1;
      return this.subject().versions[version]?.colour;
    }
    // Who told each node what it holds.
    paths(moment) {
      const { tellings, held } = this.subject();
      return tellings.filter((each) => each.moment <= moment && held.get(each.to).at(moment) === each.version).map((each) => [each.from, each.to]);
    }
    draw(width2) {
      const { run, time, moment } = this.player;
      const subject = this.subject();
      const from = run.times[subject.from];
      const step = roundStep((run.times[subject.until] - from) / Math.max(2, Math.floor(width2 / 90)));
      const span = (Math.floor((run.times[subject.until] - from) / step) + 1) * step;
      const x2 = (at) => left + Math.min(Math.max(at - from, 0), span) / span * (width2 - left - 16);
      const y2 = (holders) => high - bottom - holders / run.nodes.size * (high - bottom - top);
      const line = (version, upto) => {
        const steps = version.steps.filter((each) => run.times[each.moment] <= upto);
        if (steps.length === 0) return "";
        const way = steps.map((each) => `H${x2(run.times[each.moment])} V${y2(each.holders)}`).join(" ");
        return `M${x2(run.times[steps[0].moment])},${y2(0)} ${way} H${x2(upto)}`;
      };
      this.drawing.setAttribute("width", String(width2));
      this.drawing.replaceChildren(
        ...[.../* @__PURE__ */ new Set([0, Math.round(run.nodes.size / 2), run.nodes.size])].flatMap((holders) => [
          svg("line", { class: "border", x1: left, x2: x2(Infinity), y1: y2(holders), y2: y2(holders) }),
          svg("text", { class: "small end", x: left - 6, y: y2(holders) + 4 }, String(holders))
        ]),
        ...Array.from(
          { length: Math.round(span / step) + 1 },
          (_, i) => svg("text", { class: "small middle", x: x2(from + i * step), y: high - bottom + 14 }, String(i * step))
        ),
        svg("text", { class: "small middle", x: x2(from + span / 2), y: high - 3 }, "ms since the first node knew"),
        ...subject.versions.flatMap((version) => [
          svg("path", { class: "ahead", stroke: version.colour, d: line(version, Infinity) }),
          svg("path", { class: "so-far", stroke: version.colour, d: line(version, time) })
        ]),
        svg("line", { class: "now", x1: x2(time), x2: x2(time), y1: top, y2: y2(0) })
      );
      this.counts.replaceChildren(
        ...subject.versions.map(
          (version) => html("span", {}, html("i", { class: "pip", style: `--hue: ${version.colour}` }), `${version.says}: ${version.holders.at(moment)} of ${run.nodes.size} nodes`)
        ),
        html("span", {}, html("i", { class: "told" }), "who told whom")
      );
    }
    subject() {
      const chosen = this.subjects[this.choice.selectedIndex - 1];
      if (chosen) return chosen;
      const { moment } = this.player;
      const latest = (subject) => subject.versions.findLast((each) => each.steps[0].moment <= moment)?.steps[0].moment ?? -1;
      return this.subjects.reduce((best, each) => latest(each) > latest(best) ? each : best);
    }
  };
  function roundStep(least) {
    const power = 10 ** Math.floor(Math.log10(Math.max(least, 1)));
    return [1, 2, 5, 10].map((each) => each * power).find((each) => each >= least);
  }

  // timers.ts
  var Timers = class {
    constructor(run, act) {
      this.run = run;
      for (const { node, moment, left: left3, whole } of run.eventsOf(act, "countdown")) {
        if (!this.told.has(node)) this.told.set(node, new History(void 0));
        this.told.get(node).set(moment, whole === 0 ? void 0 : { left: left3 / 1e6, whole: whole / 1e6 });
      }
      const marks = run.eventsOf(act, "timer", "start", "down").filter((each) => each.event !== "timer" || each.number <= 2);
      for (const [node, own] of grouped(marks, (each) => each.node))
        this.marks.set(node, { times: own.map((each) => each.t / 1e6), fired: own.map((each) => each.event === "timer") });
    }
    run;
    told = /* @__PURE__ */ new Map();
    marks = /* @__PURE__ */ new Map();
    at(node, moment, time) {
      const told = this.told.get(node);
      return told ? this.directed(told, moment, time) : this.inHindsight(node, time);
    }
    // In a scenario a clock leaps. The bar takes the time between two steps for that.
    directed(told, moment, time) {
      const [now, next] = [told.at(moment), told.at(moment + 1)];
      const [from, to] = [this.run.times[moment], this.run.times[moment + 1]];
      if (!now || !next || from === void 0 || to === void 0 || next.whole !== now.whole || next.left > now.left) return now;
      return { left: now.left + (next.left - now.left) * (time - from) / (to - from), whole: now.whole };
    }
    // A seeded run tells only when timers fire, so the bar runs from one to the next.
    inHindsight(node, time) {
      const marks = this.marks.get(node);
      if (!marks) return void 0;
      const next = firstAbove(marks.times, time);
      const [from, to] = [marks.times[next - 1], marks.times[next]];
      return from !== void 0 && to !== void 0 && marks.fired[next] ? { left: to - time, whole: to - from } : void 0;
    }
  };

  // grid.ts
  var cell = 54;
  var Grid = class {
    constructor(player, act) {
      this.player = player;
      const { run } = player;
      this.timers = new Timers(run, act);
      this.epochs = [...new Set(run.eventsOf(act, "append").map((each) => each.epoch))].sort((a, b) => a - b);
      this.longest = run.eventsOf(act, "append").reduce((most, each) => Math.max(most, each.index), 0);
      this.word = /\b(term|view)=/.exec(run.eventsOf(act, "state")[0]?.says ?? "")?.[1] ?? "epoch";
      const signs2 = key(["entry applied", "committed and applied"], ["entry durable", "on disk"], ["entry writing", "not yet on disk"]);
      if (this.epochs.some((each) => each !== 0)) signs2.append(html("span", {}, `colour and small number: the ${this.word}`));
      const timed = run.eventsOf(act, "timer", "countdown").length > 0;
      if (timed) signs2.append(html("span", {}, html("i", { class: "running" }), "next timer; a follower that heard its leader only sets it again"));
      this.element = html("div", { class: timed ? "logs timed" : "logs" }, this.table, signs2);
    }
    player;
    element;
    table = html("table", { class: "grid", "aria-label": "The logs" });
    timers;
    bars = /* @__PURE__ */ new Map();
    epochs;
    longest;
    word;
    // the protocol's own for an epoch
    shown = "";
    draw(width2) {
      const { run, moment, time } = this.player;
      if (this.shown !== `${moment} ${width2}`) this.fill(width2);
      this.shown = `${moment} ${width2}`;
      for (const [id, bar] of this.bars) {
        const timer = run.nodes.get(id).alive.at(moment) ? this.timers.at(id, moment, time) : void 0;
        bar.style.setProperty("--left", `${timer ? Math.min(100, 100 * timer.left / timer.whole) : 0}%`);
        bar.textContent = !timer ? "" : timer.left === 0 ? "due" : `${Math.ceil(timer.left)} ms`;
        bar.classList.toggle("ended", timer?.left === 0);
      }
    }
    fill(width2) {
      const { run, moment } = this.player;
      const nodes = run.sortedNodes;
      const columns = Math.max(3, Math.min(Math.floor((width2 - (width2 < 560 ? 110 : 290)) / cell), 10, Math.max(this.longest, 6)));
      const last = Math.max(columns, ...nodes.map((node) => node.log.span(moment).last));
      const indexes = Array.from({ length: columns }, (_, i) => last - columns + 1 + i);
      this.table.replaceChildren(
        html("tr", {}, html("th", { class: "who" }, "index"), ...indexes.map((index) => html("th", { scope: "col" }, String(index)))),
        ...nodes.map((node) => this.row(node, indexes, moment))
      );
    }
    row(node, indexes, moment) {
      const bar = html("span", { class: "timer" });
      this.bars.set(node.id, bar);
      const { first, last } = node.log.span(moment);
      const cells = indexes.map((index, i) => {
        const line = node.log.line(moment, index);
        if (line) return this.entry(line);
        if (index < first) return html("td", { class: "gone" }, this.player.run.live ? "earlier" : "snapshot");
        return html("td", { class: "empty" }, i === 0 && index > 1 && last < index && `ends at ${last}`);
      });
      const who = html("div", {}, html("b", {}, `n${node.id}`), html("span", { class: "role" }, this.standing(node, moment)), bar);
      return html("tr", { class: node.looks(moment), "data-node": node.id }, html("th", { scope: "row", class: "who" }, who), ...cells);
    }
    standing(node, moment) {
      if (!node.alive.at(moment)) return "down";
      if (node.traitor) return "liar";
      const { headline, values } = readState(node.state.at(moment));
      const { leader, epoch } = node.follows.at(moment);
      const role2 = /^[a-z_-]+$/.test(headline) ? headline.replace("_", "-") : leader === node.id ? "leader" : leader !== 0 ? "follower" : "";
      const number = new Map(values).get(this.word) ?? (epoch || void 0);
      return [role2, number !== void 0 && `${this.word} ${number}`].filter(Boolean).join(", ");
    }
    entry(line) {
      const kept = line.applied ? "applied" : line.durable ? "durable" : "writing";
      return html(
        "td",
        {
          class: `entry ${kept}${line.fresh ? " new" : ""}`,
          style: `--hue: ${hue(Math.max(0, this.epochs.indexOf(line.epoch)))}`,
          title: `index ${line.index}, ${this.word} ${line.epoch}: ${line.says}`
        },
        html("small", {}, line.epoch === 0 ? "" : String(line.epoch)),
        html("span", {}, line.says.replace(/^command /, "cmd "))
      );
    }
  };

  // news.ts
  var written = 3;
  function subjectsOf(run, act) {
    const all = [...grouped(run.eventsOf(act, "knows"), (each) => each.is.subject)];
    const eventful = all.map(([name, told]) => [name, told.slice(told.findIndex((each) => !/^n\d+ is alive$/.test(each.is.says)) >>> 0)]).filter(([, told]) => told.length > 0);
    const arrivals = grouped(run.happenings.filter((each) => each.kind === "message"), (each) => each.node);
    const subjects = (eventful.length > 0 ? eventful : all).map(([name, told]) => {
      const subject = { name, versions: [], held: /* @__PURE__ */ new Map(), tellings: [], from: told[0].moment, until: told.at(-1).moment };
      const places = /* @__PURE__ */ new Map();
      for (const { node, moment, is } of told) {
        if (!places.has(String(is.version)))
          places.set(String(is.version), subject.versions.push({ says: is.says, colour: colourOf(is.says, places.size), holders: new History(0), steps: [] }) - 1);
        const version = places.get(String(is.version));
        if (!learn(subject, node, version, moment)) continue;
        const teller = arrivals.get(node)?.findLast((each) => each.moment <= moment && subject.held.get(each.from)?.at(each.moment) === version);
        if (teller && run.times[moment] - run.times[teller.moment] <= written) subject.tellings.push({ moment, from: teller.from, to: node, version });
      }
      return subject;
    });
    return subjects.sort((a, b) => a.from - b.from);
  }
  function colourOf(says, place2) {
    return says.endsWith(" = red") ? "var(--bad)" : hue(says.endsWith(" = blue") ? 0 : place2);
  }
  function learn(subject, node, version, moment) {
    if (!subject.held.has(node)) subject.held.set(node, new History(-1));
    const held = subject.held.get(node);
    if (held.latest() === version) return false;
    for (const [place2, by] of [[held.latest(), -1], [version, 1]]) {
      const each = subject.versions[place2];
      each?.holders.set(moment, each.holders.latest() + by);
      each?.steps.push({ moment, holders: each.holders.latest() });
    }
    held.set(moment, version);
    return true;
  }

  // rounds.ts
  function quorumOf(run, moment) {
    const voters = run.voters.at(moment).length || run.nodes.size;
    return voters - Math.floor((voters - 1) / 3);
  }
  function roundsOf(run, act) {
    const [from, until] = [run.times[act.from] ?? 0, run.times[act.until] ?? Infinity];
    const reader = new Reader(run, run.messages.filter((each) => each.claim && each.sent >= from && each.sent < until));
    const taken = /* @__PURE__ */ new Set();
    const rounds = reader.outlines().map((outline) => {
      const firsts = /* @__PURE__ */ new Map();
      for (const { messages, tally } of outline.phases) {
        for (const each of messages) {
          const name = `${each.type} ${each.claim.view} ${each.claim.slot} ${each.from} ${each.to}`;
          if (!firsts.has(name) && (tally ? !run.lies(each.from) : each.from === messages[0].from)) firsts.set(name, each);
        }
      }
      const marks = [...firsts].filter(([name]) => !taken.has(name)).map(([, each]) => each.sent);
      for (const name of firsts.keys()) taken.add(name);
      return { ...outline, marks: marks.sort((a, b) => a - b), ends: Math.max(...[...firsts.values()].map((each) => each.arrives)) };
    });
    return rounds.filter((round) => round.marks.length > 0).sort((a, b) => a.marks[0] - b.marks[0]);
  }
  var Reader = class {
    constructor(run, all) {
      this.run = run;
      this.all = all;
      this.groups = grouped(all, (each) => `${each.type} ${each.claim.view} ${each.claim.slot ?? 0}`);
    }
    run;
    all;
    groups;
    outlines() {
      const slots = grouped(this.typed("PrePrepare", "Prepare"), (each) => `${each.claim.view} ${each.claim.slot}`);
      const changes = this.views("ViewChange").filter((view) => this.of("ViewChange", view).some((each) => !this.run.lies(each.from)));
      const filled = this.typed("Proposal").filter((each) => each.claim.requests);
      const blocks = [...new Set(filled.map((each) => each.claim.view))].sort((a, b) => a - b);
      return [
        ...[...slots.values()].map(([first]) => this.slot(first.claim.view, first.claim.slot ?? 0)),
        ...changes.map((view) => this.viewChange(view)),
        ...(slots.size === 0 && changes.length === 0 ? this.views("NewView") : []).map((view) => this.newLeader(view)),
        ...blocks.map((view) => this.block(view))
      ];
    }
    typed(...types) {
      return this.all.filter((each) => types.includes(each.type));
    }
    views(type) {
      return [...new Set(this.typed(type).map((each) => each.claim.view))];
    }
    of(type, view, slot = 0) {
      return this.groups.get(`${type} ${view} ${slot}`) ?? [];
    }
    slot(view, slot) {
      const proposals = this.of("PrePrepare", view, slot);
      const prepares = this.of("Prepare", view, slot);
      const commits = this.of("Commit", view, slot);
      const primary = proposals[0]?.from;
      const prepared = (node, time) => {
        const voters = this.voters(prepares, node, time);
        const proposed = voters.includes(node) || node === primary && hasSent(proposals, node, time);
        if (primary !== void 0 && proposed && !voters.includes(primary)) voters.unshift(primary);
        return { voters, accepted: hasSent(commits, node, time) };
      };
      const committed = (node, time) => {
        const voters = this.voters(commits, node, time);
        return { voters, accepted: voters.includes(node) && this.enough(voters, time) };
      };
      return {
        title: `Slot ${slot} in view ${view}${prepares.some((each) => !this.run.lies(each.from)) ? "" : ": no honest replica accepts it"}`,
        phases: [
          { name: "pre-prepare", detail: proposals.length > 0 ? "the primary proposes" : "the new-view stands for it", messages: proposals },
          { name: "prepare", detail: "all vote", messages: prepares, tally: prepared },
          { name: "commit", detail: "who saw a quorum says so", messages: commits, tally: committed }
        ]
      };
    }
    viewChange(view) {
      const changes = this.of("ViewChange", view);
      const tally = (node, time) => {
        const voters = this.voters(changes, node, time);
        return { voters, accepted: this.enough(voters, time) };
      };
      return {
        title: `Change to view ${view}`,
        phases: [
          { name: "view-change", detail: "who gives up the primary says so", messages: changes, tally },
          { name: "new-view", detail: "the next primary shows a quorum", messages: this.of("NewView", view) }
        ]
      };
    }
    newLeader(view) {
      const wishes = this.of("NewView", view);
      const proposals = this.of("Proposal", view);
      const tally = (node, time) => {
        if (!wishes.some((each) => each.to === node)) return void 0;
        const voters = this.voters(wishes, node, time);
        const accepted = hasSent(proposals, node, time);
        if (accepted && !voters.includes(node) && !this.enough(voters, time)) voters.push(node);
        return { voters, accepted };
      };
      return {
        title: `Change of leader, to view ${view}`,
        phases: [
          { name: "new-view", detail: "who gives up tells the next leader", messages: wishes, tally },
          { name: "prepare", detail: "the next leader proposes", messages: proposals }
        ]
      };
    }
    // In a chain the next three views are the further phases of a block.
    block(view) {
      const phases = ["prepare", "pre-commit", "commit", "decide"].flatMap((name, i) => {
        const proposal = { name, detail: `view ${view + i}`, messages: this.of("Proposal", view + i) };
        return i === 3 ? [proposal] : [proposal, this.votes(view + i)];
      });
      return { title: `Block of view ${view}`, phases };
    }
    votes(view) {
      const messages = this.of("Vote", view);
      const tally = (node, time) => {
        if (!messages.some((each) => each.to === node)) return void 0;
        const voters = this.voters(messages, node, time);
        const state2 = this.run.nodes.get(node).state.at(this.run.momentAt(time));
        const reached = (name) => Number(new RegExp(`\\b${name}=(\\d+)`).exec(state2)?.[1] ?? 0) >= view;
        if (reached("voted") && !voters.includes(node)) voters.unshift(node);
        return { voters, accepted: reached("highest") && this.enough(voters, time) };
      };
      return { name: "vote", detail: "", messages, tally };
    }
    enough(voters, time) {
      return voters.length >= quorumOf(this.run, this.run.momentAt(time));
    }
    // Whose votes a node has, in the order of their arrival. Only votes for one value count together.
    voters(messages, node, time) {
      const value = messages.find((each) => each.from === node)?.claim.value ?? honestValue(this.run, messages);
      const story = this.run.nodes.get(node);
      const when = (each) => each.from === node ? each.sent : each.arrives;
      const got = (each) => each.to === node && !each.lost && story.alive.at(this.run.momentAt(each.arrives));
      const had = messages.filter((each) => (each.from === node || got(each)) && when(each) <= time && each.claim.value === value);
      return [...new Set(had.sort((a, b) => when(a) - when(b)).map((each) => each.from))];
    }
  };
  function hasSent(messages, node, time) {
    return messages.some((each) => each.from === node && each.sent <= time);
  }
  function honestValue(run, messages) {
    const honest = messages.filter((each) => !run.lies(each.from));
    const groups = [...grouped(honest.length > 0 ? honest : messages, (each) => each.claim.value)];
    return groups.sort((a, b) => b[1].length - a[1].length)[0]?.[0];
  }

  // phases.ts
  var top2 = 52;
  var left2 = 46;
  var Phases = class {
    constructor(player, rounds) {
      this.player = player;
      this.rounds = rounds;
      const { run } = player;
      this.marks = rounds.flatMap((each, round) => each.marks.map((time) => ({ time, round }))).sort((a, b) => a.time - b.time);
      this.times = this.marks.map((each) => each.time);
      this.opens = run.momentAt(this.times[0]);
      const apart2 = run.nodes.size > 4 ? 32 : 42;
      run.sortedNodes.forEach((node, i) => this.lanes.set(node.id, top2 + i * apart2));
      const signs2 = key(["pip", "a vote that the node has"], ["pip open", "missing for a quorum"], ["tick", "quorum accepted"]);
      if (run.sortedNodes.some((node) => node.traitor))
        signs2.append(...key(["pip liar", "from the liar"], ["false", "another value than the others got"]).children);
      const head = html("div", { class: "head" }, this.title, this.turn("Previous round", -1), this.turn("Next round", 1));
      this.element = html("div", {}, head, html("div", { class: "wide" }, this.drawing), signs2);
    }
    player;
    rounds;
    element;
    opens;
    title = html("h2");
    drawing = svg("svg", { class: "phases", role: "img", "aria-label": "The phases of a round" });
    marks;
    times;
    lanes = /* @__PURE__ */ new Map();
    chosen;
    // by a button, until the time moves
    shown = "";
    draw(width2) {
      const { run, time, moment } = this.player;
      const round = this.rounds[this.present()];
      if (this.shown === `${time} ${width2} ${round.title}`) return;
      this.shown = `${time} ${width2} ${round.title}`;
      const quorum = quorumOf(run, moment);
      this.title.replaceChildren(round.title, html("span", { class: "role" }, `a quorum is ${quorum} of ${run.voters.at(moment).length || run.nodes.size}`));
      const room = Math.max(quorum * 9 + 18, 44);
      const tallies = round.phases.filter((phase) => phase.tally).length * room;
      const flight = Math.max((width2 - left2 - tallies) / round.phases.length, 62);
      const [wide2, high3] = [left2 + tallies + flight * round.phases.length, Math.max(...this.lanes.values()) + 20];
      this.drawing.setAttribute("width", String(Math.floor(wide2)));
      this.drawing.setAttribute("height", String(high3));
      let x2 = left2;
      const columns = round.phases.map((phase) => {
        const column = this.column(phase, x2, flight, phase.tally ? room : 0, high3);
        x2 += flight + (phase.tally ? room : 0);
        return column;
      });
      this.drawing.replaceChildren(...[...this.lanes].map(([id, y2]) => this.lane(id, y2, wide2)), ...columns);
    }
    present() {
      if (this.chosen?.time === this.player.time) return this.chosen.round;
      return this.marks[firstAbove(this.times, this.player.time) - 1]?.round ?? 0;
    }
    // Goes to the end of another round, where all of it can be seen.
    turn(says, by) {
      const button2 = html("button", { type: "button" }, says);
      button2.addEventListener("click", () => {
        const whole = this.player.time >= Math.min(this.rounds[this.present()].ends, this.player.run.end);
        const round = Math.min(Math.max(this.present() + (by > 0 && !whole ? 0 : by), 0), this.rounds.length - 1);
        this.chosen = { round, time: Math.min(this.rounds[round].ends, this.player.run.end) };
        this.player.playing = false;
        this.player.seek(this.chosen.time);
      });
      return button2;
    }
    lane(id, y2, wide2) {
      const node = this.player.run.nodes.get(id);
      const { moment } = this.player;
      const role2 = node.traitor ? "liar" : !node.alive.at(moment) ? "down" : node.leads(moment) ? "leader" : "";
      return svg(
        "g",
        { class: `lane ${node.looks(moment)}` },
        svg("line", { x1: left2, x2: wide2, y1: y2, y2 }),
        svg("text", { class: "name", x: 0, y: y2 + (role2 ? 0 : 4) }, `n${id}`),
        svg("text", { class: "small", x: 0, y: y2 + 12 }, role2)
      );
    }
    column(phase, x2, flight, room, high3) {
      const { run, time } = this.player;
      const usual = honestValue(run, phase.messages);
      const sent = phase.messages.filter((each) => each.sent <= time && each.from !== each.to && this.lanes.has(each.to));
      const middle2 = x2 + (flight + room) / 2;
      const column = svg(
        "g",
        { class: "column", style: `--hue: ${hue(!phase.tally ? 0 : phase.name === "commit" ? 2 : 1)}` },
        svg("line", { class: "border", x1: x2, x2, y1: 2, y2: high3 }),
        svg("text", { class: "title", x: middle2, y: 14 }, phase.name),
        phase.detail.length * 6 < flight + room && svg("text", { class: "small detail", x: middle2, y: 28 }, phase.detail),
        ...sent.map((each) => this.arrow(each, x2 + 3, flight - 6, each.claim.value !== usual))
      );
      for (const [id, y2] of this.lanes) {
        const tally = phase.tally?.(id, time);
        if (tally) column.append(this.tally(id, tally, x2 + flight, y2, room));
      }
      return column;
    }
    arrow(message, x2, flight, differs) {
      const part = Math.min((this.player.time - message.sent) / (message.arrives - message.sent), 1) * (message.lost ? 0.5 : 1);
      const [from, to] = [this.lanes.get(message.from), this.lanes.get(message.to)];
      const [endX, endY] = [x2 + flight * part, from + (to - from) * part];
      const angle = Math.atan2(to - from, flight) * 180 / Math.PI;
      return svg(
        "g",
        { class: `said${this.player.run.lies(message.from) ? " liar" : ""}${differs ? " differs" : ""}` },
        svg("title", {}, `n${message.from} to n${message.to}: ${message.text}${message.lost ? " (lost)" : ""}`),
        svg("line", { x1: x2, y1: from, x2: endX, y2: endY }),
        svg("path", { d: message.lost ? "M-3,-3 L3,3 M-3,3 L3,-3" : "M0,0 L-7,-2.5 L-7,2.5 Z", transform: `translate(${endX} ${endY}) rotate(${angle})` })
      );
    }
    tally(id, { voters, accepted }, x2, y2, room) {
      const { run, moment } = this.player;
      const quorum = quorumOf(run, moment);
      const pips = Array.from({ length: quorum }, (_, i) => {
        const voter = voters[i];
        return svg("circle", { class: `pip${voter === void 0 ? " open" : run.lies(voter) ? " liar" : ""}`, cx: 8 + i * 9, cy: 0, r: 3.2 });
      });
      return svg(
        "g",
        { class: accepted ? "tally accepted" : "tally", transform: `translate(${x2} ${y2})`, "data-node": id, "data-votes": voters.length },
        svg("title", {}, `n${id} has the votes of ${voters.map((each) => `n${each}`).join(", ") || "nobody"}`),
        svg("rect", { x: 0, y: -9, width: room - 2, height: 18, rx: 9 }),
        ...pips,
        accepted && svg("path", { class: "tick", d: "M0,0 l3,3 l5,-7", transform: `translate(${quorum * 9 + 4} 0)` })
      );
    }
  };

  // tree.ts
  var [apart, wide, high2, top3, lane] = [54, 38, 26, 58, 72];
  var Tree = class {
    constructor(player, blocks) {
      this.player = player;
      this.blocks = blocks;
      this.pace = player.run.end / 60;
      this.opens = blocks.all.values().next().value?.made ?? 0;
      const signs2 = key(["box", "block, with its producer"], ["box final", "final"], ["box stale", "on no honest chain"]);
      if (player.run.sortedNodes.some((node) => node.traitor))
        signs2.append(...key(["box liar", "by an attacker"], ["box liar secret", "secret"], ["box undone", "was final, and is undone"]).children);
      signs2.append(html("span", {}, "below a block: the nodes whose chain ends there"));
      this.element = html("div", {}, this.title, this.window, signs2, this.chosen);
    }
    player;
    blocks;
    element;
    pace;
    opens;
    title = html("h2");
    drawing = svg("svg", { class: "tree", role: "img", "aria-label": "The tree of blocks" });
    window = html("div", { class: "wide" }, this.drawing);
    chosen = html("p", { class: "soft chosen" }, "Click a block to see what it holds.");
    shown = "";
    draw(width2) {
      const { run, moment } = this.player;
      const there = [...this.blocks.all.values()].filter((block2) => block2.made <= moment);
      const chains = this.blocks.chains(moment);
      const looks = there.map((block2) => this.looks(block2, chains));
      const heads = grouped([...this.blocks.heads.keys()].sort((a, b) => a - b), (node) => this.blocks.heads.get(node).at(moment));
      const final = Math.max(0, ...[...this.blocks.finalHeight.values()].map((each) => each.at(moment)));
      const attackers = run.sortedNodes.filter((node) => node.traitor).map(({ id }) => `n${id}${(this.blocks.slashed.get(id) ?? Infinity) <= moment ? " (slashed)" : ""}`);
      const all = [width2, looks, final, attackers, [...heads].map(([block2, nodes]) => [block2?.id, nodes])].join(" ");
      if (all === this.shown) return;
      this.shown = all;
      this.title.replaceChildren("The tree of blocks", html("span", { class: "fault" }, attackers.length > 0 && `attackers: ${attackers.join(", ")}`));
      const tallest = Math.max(0, ...there.map((block2) => block2.height));
      const bottom2 = top3 + this.blocks.lanes * lane - 22;
      this.drawing.setAttribute("width", String(Math.max(width2, x(tallest) + apart / 2 + 2)));
      this.drawing.setAttribute("height", String(bottom2));
      this.drawing.replaceChildren(
        ...Array.from({ length: tallest + 1 }, (_, height2) => svg("text", { class: "small middle", x: x(height2), y: 26 }, String(height2))),
        ...there.map((block2) => this.edge(block2)),
        svg("g", { class: "block final", transform: `translate(${x(0)} ${top3})` }, box(), svg("text", { y: 4 }, "start")),
        svg(
          "g",
          { class: "finality", transform: `translate(${x(final) + apart / 2} 0)`, "data-height": final },
          svg("line", { y1: 2, y2: bottom2 }),
          svg("text", { class: "end", x: -5, y: 11 }, "final")
        ),
        ...there.map((block2, i) => this.block(block2, looks[i], heads.get(block2) ?? []))
      );
      const undone = there.find((_block, i) => looks[i].startsWith("undone"));
      this.window.scrollLeft = undone ? x(undone.height - 1) - apart : this.window.scrollWidth;
    }
    looks(block2, chains) {
      const { run, moment } = this.player;
      const by = run.lies(block2.producer) ? " liar" : "";
      if (block2.shown > moment && this.blocks.keptSecret(block2)) return `secret${by}`;
      const finalAt = [...block2.final].filter(([, since]) => since <= moment).map(([node]) => node);
      if (finalAt.some((node) => !chains.get(node)?.has(block2))) return `undone${by}`;
      if (finalAt.length > 0) return `final${by}`;
      return `${[...chains.values()].some((chain) => chain.has(block2)) ? "" : "stale"}${by}`;
    }
    edge(block2) {
      const [from, to] = [x(block2.height - 1) + wide / 2, x(block2.height) - wide / 2];
      const [above, below] = [y(this.blocks.all.get(block2.parent)?.lane ?? 0), y(block2.lane)];
      return svg("path", { class: "edge", d: `M${from},${above} C${to},${above} ${from},${below} ${to},${below}` });
    }
    block(block2, looks, ends) {
      const payments = block2.payments.map(([coin, to]) => `${coin} → ${to}`).join(", ") || "no payment";
      const says = `Block ${block2.id} at height ${block2.height}, by n${block2.producer}: ${payments}`;
      const rows = ends.length > 6 ? [`${ends.length} nodes`] : [ends.slice(0, 3), ends.slice(3)].map((some) => some.map((node) => `n${node}`).join(" "));
      const drawn = svg(
        "g",
        { class: `block ${looks}`, transform: `translate(${x(block2.height)} ${y(block2.lane)})` },
        svg("title", {}, says),
        box(),
        svg("text", { y: 4 }, `n${block2.producer}`),
        block2.pays !== "" && svg("text", { class: "small pays", y: -high2 / 2 - 4 }, `$ ${block2.pays}`),
        ...rows.map((row, i) => svg("text", { class: "small ends", y: high2 / 2 + 12 + i * 11 }, row))
      );
      drawn.addEventListener("click", () => this.chosen.textContent = says);
      return drawn;
    }
  };
  function x(height2) {
    return wide / 2 + 6 + height2 * apart;
  }
  function y(number) {
    return top3 + number * lane;
  }
  function box() {
    return svg("rect", { x: -wide / 2, y: -high2 / 2, width: wide, height: high2, rx: 4 });
  }

  // pictures.ts
  function picturesOf(player, act) {
    const { run } = player;
    if (run.eventsOf(act, "block").length > 0) return [new Tree(player, new Blocks(run, act))];
    const subjects = subjectsOf(run, act);
    if (subjects.length > 0) return [new Curve(player, subjects)];
    const rounds = roundsOf(run, act);
    if (rounds.length > 0) return [new Phases(player, rounds), new Grid(player, act)];
    const hasLog = run.eventsOf(act, "state").some((each) => /\b(log|slots)=\(|, history |^decided=/.test(each.says));
    return hasLog ? [new Grid(player, act)] : [];
  }

  // player.ts
  var paces = [0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1e3];
  var boring = 0.35;
  var Player = class {
    constructor(run) {
      this.run = run;
      this.moment = 0;
      this.time = run.times[0] ?? 0;
      this.pace = paces.indexOf(usualPace(run));
    }
    run;
    time;
    moment;
    playing = false;
    pace;
    before = 0;
    // when the last frame was drawn
    watchers = [];
    watch(watcher) {
      this.watchers.push(watcher);
    }
    seek(time) {
      this.time = Math.min(Math.max(time, this.run.times[0] ?? 0), this.run.end);
      this.moment = this.run.momentAt(this.time);
      this.changed();
    }
    show(moment) {
      this.playing = false;
      this.moment = Math.min(Math.max(moment, 0), this.run.times.length - 1);
      this.time = this.run.times[this.moment] ?? 0;
      this.changed();
    }
    toggle() {
      if (!this.playing && this.time >= this.run.end) this.seek(0);
      this.playing = !this.playing;
      this.changed();
      if (this.playing) requestAnimationFrame((now) => this.begin(now));
    }
    get speed() {
      return paces[this.pace];
    }
    goAt(pace) {
      this.pace = Math.max(paces.findLastIndex((each) => each <= pace), 0);
    }
    faster(steps) {
      this.pace = Math.min(Math.max(this.pace + steps, 0), paces.length - 1);
      this.changed();
    }
    begin(now) {
      this.before = now;
      this.tick(now);
    }
    tick(now) {
      if (!this.playing) return;
      const seconds = Math.min((now - this.before) / 1e3, 0.1);
      this.before = now;
      this.seek(this.time + this.skipped(seconds) + seconds * this.speed);
      if (this.time >= this.run.end) this.playing = false;
      if (!this.playing) return this.changed();
      requestAnimationFrame((next) => this.tick(next));
    }
    // Where nothing is on its way for long, time leaps.
    skipped(seconds) {
      const next = this.run.times[this.moment + 1];
      if (next === void 0 || this.run.flights.at(this.time).length !== 0) return 0;
      const gap = next - this.time;
      return gap > boring * this.speed ? gap * seconds / boring : 0;
    }
    changed() {
      for (const watcher of this.watchers) watcher();
    }
  };
  function usualPace(run) {
    const flights = run.messages.filter((message) => !message.lost).map((message) => message.arrives - message.sent);
    flights.sort((a, b) => a - b);
    const usual = flights[flights.length >> 1] ?? 1;
    return paces.find((pace) => pace >= usual) ?? paces[paces.length - 1];
  }

  // ring.ts
  var size = 400;
  var middle = size / 2;
  var golden = Math.PI * (3 - Math.sqrt(5));
  var Ring = class {
    constructor(player, colours, hidden2, choose) {
      this.player = player;
      this.colours = colours;
      this.hidden = hidden2;
      const ids = [...player.run.nodes.keys()].sort((a, b) => a - b);
      const { crowded } = player.run;
      this.radius = crowded ? Math.min(16, 115 / Math.sqrt(ids.length)) : Math.min(38, 420 / Math.max(ids.length, 1));
      const around2 = middle - this.radius - 12;
      const nodes = svg("g");
      ids.forEach((id, i) => {
        const angle = (crowded ? golden * i : 2 * Math.PI * i / ids.length) - Math.PI / 2;
        const far = crowded ? around2 * Math.sqrt((i + 0.5) / ids.length) : around2;
        const spot = { x: middle + far * Math.cos(angle), y: middle + far * Math.sin(angle) };
        this.spots.set(id, spot);
        const body = this.body(id, spot);
        body.addEventListener("click", () => choose(id));
        this.bodies.set(id, body);
        nodes.append(body);
      });
      this.element = svg("svg", { viewBox: `0 0 ${size} ${size}`, role: "img", "aria-label": "The nodes and their messages" });
      this.element.append(this.mesh(ids), this.links, this.arrows, nodes, this.dots);
    }
    player;
    colours;
    hidden;
    element;
    spots = /* @__PURE__ */ new Map();
    bodies = /* @__PURE__ */ new Map();
    links = svg("g");
    arrows = svg("g");
    dots = svg("g");
    radius;
    // of a node
    dye;
    draw(dye) {
      this.dye = dye;
      this.settle(this.player.moment);
      this.fly(this.player.run.flights.at(this.player.time).filter((message) => !this.hidden.has(stem(message.type))));
    }
    redraw() {
      this.draw(this.dye);
    }
    // All links, where there are few.
    mesh(ids) {
      const lines = ids.flatMap((a) => ids.filter((b) => a < b).map((b) => this.line(a, b, { class: "link" })));
      return svg("g", {}, ...ids.length <= 9 ? lines : []);
    }
    body(id, { x: x2, y: y2 }) {
      const r = this.radius;
      return svg(
        "g",
        { class: "node", transform: `translate(${x2} ${y2})` },
        svg("title"),
        svg("circle", { r }),
        svg("text", { class: "name", y: r > 20 ? r * 0.12 : r * 0.32, "font-size": r * (r > 20 ? 0.58 : 0.85) }, r > 20 ? `n${id}` : String(id)),
        svg("text", { class: "epoch", y: r * 0.58, "font-size": r * 0.4 })
      );
    }
    // What holds until the next moment.
    settle(moment) {
      const run = this.player.run;
      const happening = run.happeningsAt(moment).filter((each) => isShown(each, this.hidden));
      const busy = new Set(happening.map((each) => each.node));
      for (const [id, body] of this.bodies) {
        const node = run.nodes.get(id);
        const alive = node.alive.at(moment);
        const leads = node.leads(moment);
        const colour = this.dye?.colour(id, moment);
        body.setAttribute("class", ["node", node.looks(moment), busy.has(id) ? "busy" : "", colour ? "knows" : ""].join(" "));
        body.style.setProperty("--hue", colour ?? "");
        body.querySelector("title").textContent = `n${id}: ${alive ? node.state.at(moment) || "up" : `down (${node.whyDown.at(moment) || "not there yet"})`}`;
        body.querySelector(".epoch").textContent = this.radius <= 20 ? "" : !alive ? "down" : node.traitor ? "liar" : leads ? "leads" : "";
      }
      const cut = run.crowded ? [] : run.cut.at(moment);
      this.links.replaceChildren(
        ...(this.dye?.paths(moment) ?? []).map(([from, to]) => this.line(from, to, { class: "telling" })),
        ...cut.map(([from, to]) => this.line(from, to, { class: "cut" }))
      );
      this.arrows.replaceChildren(
        ...happening.filter((each) => each.from !== void 0 && each.from !== each.node).map((each) => {
          const stroke = this.colours.of(each.says);
          return this.arrow(each.from, each.node, { class: each.kind === "lost" ? "arrow lost" : "arrow", stroke });
        })
      );
    }
    // From the rim of one node to that of the other.
    way(from, to) {
      const a = this.spot(from);
      const b = this.spot(to);
      const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
      const dx = (b.x - a.x) / length;
      const dy = (b.y - a.y) / length;
      const rim = this.radius * 1.15;
      return { a: { x: a.x + dx * rim, y: a.y + dy * rim }, b: { x: b.x - dx * rim, y: b.y - dy * rim }, dx, dy };
    }
    line(from, to, attributes) {
      const { a, b } = this.way(from, to);
      return svg("line", { x1: a.x, y1: a.y, x2: b.x, y2: b.y, ...attributes });
    }
    arrow(from, to, attributes) {
      const { a, b, dx, dy } = this.way(from, to);
      const wing = (side) => `${b.x - 9 * dx - side * 5 * dy},${b.y - 9 * dy + side * 5 * dx}`;
      return svg("path", { d: `M${a.x},${a.y} L${b.x},${b.y} M${wing(1)} L${b.x},${b.y} L${wing(-1)}`, ...attributes });
    }
    spot(id) {
      return this.spots.get(id) ?? { x: middle, y: middle };
    }
    fly(messages) {
      while (this.dots.children.length < messages.length) this.dots.append(svg("circle", { class: "dot" }, svg("title")));
      while (this.dots.children.length > messages.length) this.dots.lastChild.remove();
      messages.forEach((message, i) => {
        const dot = this.dots.children[i];
        const part = (this.player.time - message.sent) / (message.arrives - message.sent);
        const way = message.lost ? part / 2 : part;
        const { a, b } = this.way(message.from, message.to);
        dot.setAttribute("cx", String(a.x + (b.x - a.x) * way));
        dot.setAttribute("cy", String(a.y + (b.y - a.y) * way));
        dot.setAttribute("r", String((this.player.run.crowded ? 2.5 : 7) * (message.lost ? 1 - part : 1)));
        dot.style.setProperty("--hue", this.colours.of(message.type));
        dot.classList.toggle("reply", isReply(message.type));
        dot.firstElementChild.textContent = `n${message.from} to n${message.to}: ${message.text}`;
      });
    }
  };

  // flights.ts
  var block = 128;
  var Flights = class {
    // arrival within each block of messages
    // In the order in which they were sent.
    constructor(messages) {
      this.messages = messages;
      messages.forEach((message, i) => {
        const at = Math.floor(i / block);
        this.latest[at] = Math.max(this.latest[at] ?? 0, message.arrives);
      });
    }
    messages;
    latest = [];
    at(time) {
      const found = [];
      for (let i = 0; i < this.latest.length; ++i) {
        if (this.latest[i] <= time) continue;
        for (const message of this.messages.slice(i * block, (i + 1) * block)) {
          if (message.sent > time) return found;
          if (message.arrives > time) found.push(message);
        }
      }
      return found;
    }
  };

  // log_story.ts
  var LogStory = class {
    applied = new History(0);
    ahead = new History([]);
    // accepted behind a gap, and so not yet in the log
    commands = /* @__PURE__ */ new Map();
    // as they were executed: without the signature that a Byzantine log keeps
    entries = /* @__PURE__ */ new Map();
    first = new History(1);
    last = new History(0);
    durable = new History(0);
    writing = /* @__PURE__ */ new Map();
    // tickets of writes in flight: up to where each brings the log
    append(moment, entry) {
      let history = this.entries.get(entry.index);
      if (!history) this.entries.set(entry.index, history = new History(null));
      history.set(moment, entry);
      if (this.last.latest() < this.first.latest()) this.first.set(moment, entry.index);
      this.last.set(moment, entry.index);
    }
    truncate(moment, from) {
      this.last.set(moment, from - 1);
      this.durable.set(moment, Math.min(this.durable.latest(), from - 1));
      for (const [ticket, upto] of this.writing) this.writing.set(ticket, Math.min(upto, from - 1));
    }
    forget(moment, upto) {
      this.first.set(moment, Math.max(this.first.latest(), upto + 1));
      this.last.set(moment, Math.max(this.last.latest(), upto));
    }
    written(ticket) {
      this.writing.set(ticket, this.last.latest());
    }
    synced(moment, ticket) {
      let upto = this.durable.latest();
      for (const [written2, last] of this.writing) {
        if (written2 > ticket) continue;
        upto = Math.max(upto, last);
        this.writing.delete(written2);
      }
      this.durable.set(moment, Math.min(upto, this.last.latest()));
    }
    // With what its disk held.
    restart(moment, first, last) {
      this.writing.clear();
      this.first.set(moment, Math.max(first, 1));
      this.last.set(moment, last);
      this.durable.set(moment, last);
    }
    span(moment) {
      return { first: this.first.at(moment), last: this.last.at(moment) };
    }
    line(moment, index) {
      const early = index > this.last.at(moment) && this.ahead.at(moment).findLast((each) => each.index === index);
      if (early) return { ...early, durable: true, applied: false, fresh: false };
      const history = this.entries.get(index);
      const entry = history?.at(moment);
      if (!history || !entry || index < this.first.at(moment) || index > this.last.at(moment)) return void 0;
      const { says } = this.commands.get(index) ?? entry;
      return { ...entry, says, durable: index <= this.durable.at(moment), applied: index <= this.applied.at(moment), fresh: history.changedAt(moment) };
    }
  };

  // node_story.ts
  var NodeStory = class {
    constructor(id) {
      this.id = id;
    }
    id;
    alive = new History(false);
    whyDown = new History("");
    state = new History("");
    follows = new History({ leader: 0, epoch: 0 });
    told = new History("");
    // what it said last to its host: a decision, say
    log = new LogStory();
    traitor = false;
    // As classes of the style sheet.
    looks(moment) {
      return [this.alive.at(moment) ? "" : "down", this.leads(moment) ? "leads" : "", this.traitor ? "liar" : ""].join(" ");
    }
    leads(moment) {
      return this.alive.at(moment) && this.follows.at(moment).leader === this.id;
    }
  };

  // run.ts
  var Run = class {
    title = "A run";
    repeat = "";
    // the command that shows it again
    times = [];
    // of the moments, in ms
    nodes = /* @__PURE__ */ new Map();
    happenings = [];
    faults = [];
    cut = new History([]);
    chapter = new History("");
    messages = [];
    flights;
    voters = new History([]);
    acts = [{ from: 0, until: Infinity }];
    sortedNodes;
    failure;
    unmet = false;
    // the failure is an expectation of a scenario
    live = false;
    // a recording, which begins in the midst of the logs
    directed = false;
    // step by step, by a scenario
    events = [];
    constructor(film) {
      let now = -1;
      for (const event of film) {
        if (event.t > now) this.times.push(event.t / 1e6);
        now = Math.max(now, event.t);
        this.take(event, this.times.length - 1);
        this.events.push(Object.assign(event, { moment: this.times.length - 1 }));
      }
      this.sortedNodes = [...this.nodes.values()].sort((a, b) => a.id - b.id);
      for (const fault of this.faults) fault.until = Math.min(fault.until, this.end);
      this.flights = new Flights(this.messages);
    }
    get end() {
      return this.times[this.times.length - 1] ?? 0;
    }
    // Too many nodes for a ring.
    get crowded() {
      return this.nodes.size > 20;
    }
    lies(node) {
      return this.nodes.get(node)?.traitor ?? false;
    }
    eventsOf(act, ...kinds) {
      const wanted = new Set(kinds);
      return this.events.filter(
        (each) => wanted.has(each.event) && each.moment >= act.from && each.moment < act.until
      );
    }
    momentAt(time) {
      return Math.max(0, firstAbove(this.times, time) - 1);
    }
    // The place in `happenings` of the first behind this moment.
    behind(moment) {
      let low = 0;
      let high3 = this.happenings.length;
      while (low < high3) {
        const middle2 = low + high3 >> 1;
        if (this.happenings[middle2].moment > moment) high3 = middle2;
        else low = middle2 + 1;
      }
      return low;
    }
    happeningsAt(moment) {
      return this.happenings.slice(this.behind(moment - 1), this.behind(moment));
    }
    node(id) {
      let story = this.nodes.get(id);
      if (!story) this.nodes.set(id, story = new NodeStory(id));
      return story;
    }
    tell(moment, kind, node, says, from) {
      this.happenings.push({ moment, kind, node, says, ...from === void 0 ? {} : { from } });
    }
    take(event, moment) {
      switch (event.event) {
        case "run":
          this.title = event.title;
          this.repeat = event.repeat;
          this.live = event.live ?? false;
          return;
        case "send":
          return this.send(moment, event);
        case "deliver":
          return this.tell(moment, "message", event.node, event.says, event.from);
        case "state":
          if (/^(lies, |to some )/.test(event.says)) this.node(event.node).traitor = true;
          this.acceptAhead(moment, this.node(event.node), event.says);
          this.node(event.node).log.applied.set(moment, event.applied || appliedIn(event.says));
          return this.node(event.node).state.set(moment, event.says);
        case "append":
          return this.node(event.node).log.append(moment, event);
        case "truncate":
          return this.node(event.node).log.truncate(moment, event.from);
        case "forget":
          return this.node(event.node).log.forget(moment, event.upto);
        case "written":
          return this.node(event.node).log.written(event.ticket);
        case "durable":
          return this.node(event.node).log.synced(moment, event.ticket);
        case "start":
          return this.start(moment, event);
        case "down":
          this.node(event.node).alive.set(moment, false);
          this.node(event.node).whyDown.set(moment, event.says);
          return this.tell(moment, "node", event.node, `goes down: ${event.says}`);
        case "leader":
          return this.lead(moment, event);
        case "links":
          return this.cut.set(moment, event.cut);
        case "note":
          return this.note(moment, this.node(event.node), event.says);
        case "remark":
          return this.tell(moment, "node", event.node, event.says);
        case "ask":
        case "answer":
          this.happenings.push({ moment, kind: event.event, node: event.node, client: event.client, says: event.says });
          return;
        case "fault":
          this.faults.push({ from: this.times[moment], until: Infinity, says: event.says });
          return this.tell(moment, "fault", 0, withoutTimes(event.says));
        case "heal":
          return this.heal(moment, event.says);
        case "phase":
          return this.tell(moment, "phase", 0, event.says);
        case "chapter":
          this.chapter.set(moment, event.says);
          return this.tell(moment, "phase", 0, event.says);
        case "knows":
          return this.learn(moment, this.node(event.node), event.is.says);
        case "stage":
          return this.stage(moment);
        case "traitor":
          this.node(event.node).traitor = true;
          return;
        case "voters":
          return this.lies(event.node) ? void 0 : this.voters.set(moment, event.is);
        case "countdown":
          this.directed = true;
          return;
        case "timer":
          return this.directed ? this.tell(moment, "woken", event.node, "is woken by its timer") : void 0;
        case "unmet":
        case "failure":
          this.unmet = event.event === "unmet";
          this.tell(moment, "failure", 0, event.says);
          this.failure = this.happenings[this.happenings.length - 1];
      }
    }
    // Multi-Paxos accepts values behind a gap. Its state counts them, and the message that just came names them.
    acceptAhead(moment, node, state2) {
      const count = (text) => Number(/behind-a-gap=(\d+)/.exec(text)?.[1] ?? 0);
      const { ahead } = node.log;
      if (count(state2) === 0 && ahead.latest().length > 0) return ahead.set(moment, []);
      if (count(state2) <= count(node.state.latest())) return;
      const came = this.happenings.findLast((each) => each.kind === "message" && each.node === node.id)?.says ?? "";
      ahead.set(moment, [...ahead.latest(), ...entriesIn(came)]);
    }
    note(moment, node, says) {
      if (says.startsWith("MembershipChanged ")) return;
      if (/^leads( epoch \d+)?$/.test(says)) return node.told.set(moment, "");
      if (says.startsWith("Committed ")) for (const entry of entriesIn(says)) node.log.commands.set(entry.index, entry);
      this.tell(moment, "node", node.id, says);
      node.told.set(moment, inShort(this.happenings.at(-1)));
    }
    // Puts in words the fields that the node has just told.
    learn(moment, node, news) {
      const told = this.happenings.at(-1);
      if (told?.moment !== moment || told.node !== node.id || told.kind !== "node" || !hasFields(told)) return;
      told.says = `learns that ${news}`;
      node.told.set(moment, told.says);
    }
    stage(moment) {
      if (this.nodes.size === 0) return;
      this.acts.at(-1).until = moment;
      this.acts.push({ from: moment, until: Infinity });
      for (const node of this.nodes.values()) {
        node.alive.set(moment, false);
        node.told.set(moment, "");
      }
    }
    send(moment, event) {
      const sent = this.times[moment];
      const type = typeOf(event.says);
      const common = { from: event.node, to: event.to, type, text: event.says, sent, claim: event.claim ?? void 0 };
      for (const arrives of event.arrives) this.messages.push({ ...common, arrives: arrives / 1e6, lost: false });
      if (event.arrives.length !== 0) return;
      this.messages.push({ ...common, arrives: sent + 1, lost: true });
      this.tell(moment, "lost", event.to, event.says, event.node);
    }
    start(moment, event) {
      const node = this.node(event.node);
      const again = node.whyDown.latest() !== "";
      node.alive.set(moment, true);
      node.follows.set(moment, { leader: 0, epoch: 0 });
      if (event.last !== void 0) node.log.restart(moment, event.first ?? 1, event.last);
      if (again) this.tell(moment, "node", event.node, "starts again");
    }
    lead(moment, event) {
      this.node(event.node).follows.set(moment, { leader: event.leader, epoch: event.epoch });
      const epoch = event.epoch === 0 ? "" : ` in epoch ${event.epoch}`;
      if (event.leader === event.node) this.tell(moment, "leader", event.node, `leads${epoch}`);
    }
    heal(moment, says) {
      const ended = this.faults.find((fault) => fault.until === Infinity && fault.says.startsWith(says));
      if (ended) ended.until = this.times[moment];
      this.tell(moment, "fault", 0, `over: ${withoutTimes(says)}`);
    }
  };
  function entriesIn(text) {
    const found = (/ (?:values|entries)=\[(.*)\]/.exec(text)?.[1] ?? "").matchAll(/(\d+)\.(\d+):(.*?)(?= \d+\.\d+:|$)/g);
    return [...found].map(([, epoch, index, says]) => ({ epoch: Number(epoch), index: Number(index), says }));
  }
  function appliedIn(state2) {
    return Number(/(?:\bapplied|\bexecuted|^decided)[= ](\d+)/.exec(state2)?.[1] ?? 0);
  }
  function withoutTimes(fault) {
    return fault.replace(/ from [\d.]+ ms to [\d.]+ ms/, "").replaceAll("_", " ");
  }

  // timeline.ts
  var width = 1e3;
  var height = 40;
  var lanes = 3;
  var Timeline = class {
    constructor(player) {
      this.player = player;
      const { run } = player;
      this.handle = html("input", { type: "range", min: 0, max: Math.max(run.end, 1e-3), step: "any", "aria-label": "Time" });
      this.handle.addEventListener("input", () => {
        player.playing = false;
        player.seek(Number(this.handle.value));
      });
      this.element = html("div", { class: "timeline" }, picture(run), this.handle);
    }
    player;
    element;
    handle;
    draw() {
      this.handle.value = String(this.player.time);
      this.handle.setAttribute("aria-valuetext", clock(this.player.time));
    }
  };
  function picture(run) {
    const x2 = (time) => run.end === 0 ? 0 : time / run.end * width;
    const drawing = svg("svg", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", "aria-hidden": "true" });
    drawing.append(svg("path", { class: "traffic", d: traffic(run) }));
    run.faults.forEach((fault, i) => {
      const wide2 = Math.max(x2(fault.until) - x2(fault.from), 2);
      drawing.append(svg("rect", { class: "fault", x: x2(fault.from), width: wide2, y: 1 + i % lanes * 4, height: 3 }));
    });
    for (const each of run.happenings) {
      if (!milestones.has(each.kind) || each.kind === "fault") continue;
      const at = x2(run.times[each.moment] ?? 0);
      drawing.append(svg("line", { class: each.kind, x1: at, x2: at, y1: each.kind === "failure" ? 0 : 16, y2: height }));
    }
    return drawing;
  }
  function traffic(run) {
    const columns = 250;
    const count = new Array(columns).fill(0);
    for (const message of run.messages) {
      const column = Math.min(columns - 1, Math.floor(message.sent / (run.end || 1) * columns));
      count[column]++;
    }
    const most = Math.max(...count, 1);
    const points = count.map((each, i) => `${(i + 0.5) / columns * width},${height - each / most * (height - 16)}`);
    return `M0,${height} L${points.join(" L")} L${width},${height} Z`;
  }

  // show.ts
  function show(film) {
    const run = new Run(film);
    const player = new Player(run);
    const colours = new Colours(run);
    const hidden2 = /* @__PURE__ */ new Set(["Status", "Hello", "Receipt"]);
    const acts = run.acts.map((act) => ({ ...act, pictures: picturesOf(player, act) }));
    const choose = (node) => {
      list.node = list.node === node ? 0 : node;
      list.redraw();
      cards.redraw();
    };
    const list = new List(player, colours, hidden2, () => {
      list.redraw();
      cards.redraw();
    });
    const cards = new Cards(player, () => list.node);
    const ring = new Ring(player, colours, hidden2, choose);
    const timeline = new Timeline(player);
    const controls = new Controls(player, hidden2);
    document.title = run.title;
    document.body.classList.toggle("crowded", run.crowded);
    document.body.classList.toggle("directed", run.directed);
    place("title").textContent = run.title;
    place("repeat").textContent = run.repeat;
    place("ring").append(ring.element);
    place("legend").append(
      legend(run, colours, hidden2, () => {
        ring.redraw();
        list.redraw();
      })
    );
    place("cards").append(cards.element);
    place("list").append(list.element);
    place("bar").append(timeline.element, controls.element);
    if (run.failure) {
      const { moment, says } = run.failure;
      const there = html("button", { type: "button" }, "Show it");
      there.addEventListener("click", () => player.show(moment));
      place("failure").replaceChildren(html("b", {}, run.unmet ? "The run ends at " : "Violated: "), says, " ", there);
    }
    let staged;
    function drawPictures() {
      const act = acts.findLast((each) => each.from <= player.moment) ?? acts[0];
      if (act !== staged) place("picture").replaceChildren(...act.pictures.map((each) => each.element));
      staged = act;
      for (const picture2 of act.pictures) picture2.draw(picture2.element.clientWidth);
      ring.draw(act.pictures[0]?.dye);
    }
    let drawn = -1;
    player.watch(() => {
      drawPictures();
      cards.draw();
      list.draw();
      timeline.draw();
      controls.draw();
      if (drawn === player.moment) return;
      drawn = player.moment;
      place("chapter").textContent = run.chapter.at(drawn);
      const now = run.happeningsAt(drawn).filter((each) => isShown(each, hidden2) && each.says !== run.chapter.at(drawn));
      place("now").replaceChildren(...now.map((each) => tellWithFields(each, colours)));
    });
    addEventListener("resize", drawPictures);
    if (run.live || acts.every((act) => act.pictures.length === 0)) cards.openAll();
    const first = acts[0].pictures[0];
    if (first?.pace) player.goAt(first.pace);
    const started = run.eventsOf(acts[0], "start")[0]?.moment ?? 0;
    const news = run.live ? run.eventsOf(acts[0], "leader", "append").find((each) => each.moment > 0)?.moment ?? 0 : void 0;
    player.show(news ?? run.failure?.moment ?? (run.directed ? void 0 : first?.opens) ?? started);
  }

  // ../../../host/dashboard/page/player.ts
  addEventListener("message", function take(event) {
    if (event.origin !== location.origin || event.source !== parent) return;
    removeEventListener("message", take);
    show(event.data);
  });
})();
