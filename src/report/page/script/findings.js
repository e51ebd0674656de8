// Lists the findings, the worst first, with commands to copy.

const FINDINGS_FIRST = 10;

function drawFindings(root, findings, { places }) {
  const create = ({ label, group, text, reason, outline, remedy }) => {
    const about = element("p", { className: "about" }, group ?? "the cluster");
    about.prepend(element("span", { className: `severity ${label}` }, label));
    const parts = [about, element("p", null, sentence(text))];
    if (reason !== null) parts.push(element("p", { className: "quiet" }, `Reason: ${reason}`));
    parts.push(...(outline ? drawOutline(outline, remedy) : drawRemedy(remedy)));
    const finding = element("div", { className: "finding" }, ...parts);
    if (places.has(group)) finding.dataset.database = places.get(group);
    return [finding];
  };
  root.replaceChildren(...list("findings", findings, create, FINDINGS_FIRST));
}

/** A line for each move or change. The steps and their commands are folded. */
function drawOutline({ lines, notes }, remedy) {
  return [
    numbered(lines, 1),
    ...notes.map((note) => element("p", { className: "quiet" }, note)),
    fold("Steps and commands", () => drawRemedy(remedy)),
  ];
}

/** What to do, with one list of commands for all steps up to the next manual one. */
function drawRemedy(remedy) {
  const runs = [];
  for (const step of remedy.steps.length > 0 ? remedy.steps : [remedy]) {
    const last = runs.at(-1);
    if (last && step.kind !== "manual" && last[0].kind !== "manual") last.push(step);
    else if (step.text !== "") runs.push([step]);
  }

  return runs.flatMap((steps, index) => {
    const texts = steps.map((step) => sentence(step.text));
    const undo = steps.flatMap((step) => step.undo ?? []);
    const lines = steps.flatMap((step) => step.commands).join(" &&\n");
    const script = undo.length > 0 ? `${lines} ||\n{ ${undo.join("; ")}; false; }` : lines;
    const about =
      remedy.steps.length > 1
        ? numbered(texts, runs.slice(0, index).flat().length + 1)
        : element("p", { className: "quiet" }, texts[0]);
    return script === "" ? [about] : [about, command(script)];
  });
}

function numbered(texts, start) {
  const items = texts.map((text) => element("li", null, text));
  return element("ol", { className: "steps", start }, ...items);
}

/** How to make all moves of a plan. */
function drawApply(root, [text, line]) {
  root.append(element("p", null, text));
  if (line !== null) root.append(command(line));
}

/** A command with a button that copies it. */
function command(text) {
  const code = element("code", null, text);
  const button = element("button", { type: "button" }, "Copy");
  button.addEventListener("click", async () => {
    button.textContent = (await copy(code)) ? "Copied" : "Selected";
    setTimeout(() => (button.textContent = "Copy"), 2000);
  });
  return element("div", { className: "command" }, code, button);
}

/** Copies a text. If the browser does not allow it, the text is selected. */
async function copy(code) {
  getSelection().selectAllChildren(code);
  try {
    await navigator.clipboard.writeText(code.textContent);
    return true;
  } catch {
    return false;
  }
}
