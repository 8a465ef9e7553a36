package helpcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdline"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/sorting"
	"callboard/worlds"

	"github.com/urfave/cli/v2"
)

// completions are the scripts that have a shell ask callboard itself what may
// stand for a word: so they fit every version of it. What may be a file the shell
// completes.
var completions = map[string]string{
	"bash": `# bash completion of callboard
_callboard() {
	local IFS=$'\n' command=${COMP_WORDS[0]/#\~/$HOME} found word
	found=($("$command" completion bash -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
	COMPREPLY=()
	if [[ ${found[0]} == :files ]]; then
		compopt -o default
		((${#found[@]} > 1)) || return 0
		# bash adds files itself only if there are no other completions.
		compopt -o filenames
		found=("${found[@]:1}")
		while read -r word; do found+=("$word"); done < <(compgen -f -- "${COMP_WORDS[COMP_CWORD]#=}")
	fi
	for word in "${found[@]}"; do
		COMPREPLY+=("${word%%$'\t'*}")
	done
}
complete -F _callboard callboard
`,
	"zsh": `#compdef callboard
_callboard() {
	local -a found word
	found=("${(@f)$("${~words[1]}" completion zsh -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
	if [[ $found[1] == :files ]]; then
		[[ $PREFIX == --*=* ]] && compset -P '*='
		_files
		shift found
		found=("${(@)found#--*=}")
	fi
	if [[ -n $found[1] ]]; then
		found=("${(@)found//:/\\:}")
		found=("${(@)found/$'\t'/:}")
		_describe callboard found
	fi
}
if [[ $funcstack[1] == _callboard ]]; then
	_callboard "$@"
else
	compdef _callboard callboard
fi
`,
	"fish": `# fish completion of callboard
function __callboard_complete
	set -l before (commandline -opc)
	set -l word (commandline -ct)
	set -l found ($before[1] completion fish -- $before[2..-1] "$word" 2>/dev/null)
	if test "$found[1]" = :files
		__fish_complete_path "$word"
		set -e found[1]
	end
	string join \n -- $found
end
complete -c callboard -f -a '(__callboard_complete)'
`,
}

// Completion returns the completion command.
func (h *Help) Completion() cmdutil.Command {
	shells := sorting.Keys(completions)
	return cmdutil.Command{
		Name: "completion", Summary: "print a completion script for bash, zsh or fish", Args: "bash|zsh|fish",
		About: `Prints a shell script that completes commands, flags, some flag values and file
names. Install it in your shell's completion directory, or load it at startup:
  bash  source <(callboard completion bash)       in ~/.bashrc
  zsh   source <(callboard completion zsh)        in ~/.zshrc, after compinit
  fish  callboard completion fish | source        in ~/.config/fish/config.fish
The script passes the command line after --, and callboard prints the
completions for the last word.`,
		Examples: []string{
			"callboard completion bash > ~/.local/share/bash-completion/completions/callboard",
			"callboard completion fish > ~/.config/fish/completions/callboard.fish",
			"callboard completion zsh -- watch --tr",
		},
		Words: func(before []string) []string {
			if len(before) == 0 {
				return shells
			}
			return nil
		},
		Run: func(ctx context.Context, c *cli.Context) error {
			args, err := cmdutil.Arguments(c, 1, -1, "SHELL")
			if err != nil {
				return err
			}
			text, known := completions[args[0]]
			if !known {
				return cmdutil.Usagef("no completion for %q, expected one of %s", args[0], strings.Join(shells, ", "))
			}
			if len(args) > 1 {
				text = h.complete(args[1:])
			}
			_, err = fmt.Fprint(h.Stdout, text)
			return err
		},
	}
}

// filesFollow is what complete answers where a file may stand. Other completions can follow it.
const filesFollow = ":files\n"

// complete returns what may stand for the last of some words: a line each, a tab
// and what it is for; or filesFollow.
func (h *Help) complete(words []string) string {
	app := h.App()
	at := cmdutil.Command{Subcommands: h.Commands(), Flags: app.Flags}
	table := cmdline.TableOf(app.Flags)
	cmdline.AddFlags(table, app.Commands) // flags may stand before their command
	var before []string                   // the command's arguments
	value, ended := "", false             // the flag whose value follows; behind --
	last := len(words) - 1
	for _, word := range words[:last] {
		switch k := table.Read(word); {
		case word == "=": // bash cuts --name=value at it
		case value != "":
			value = ""
		case ended:
			before = append(before, word)
		case word == "--":
			ended = true
		case k.Known && table[k.Name] && !k.HasValue:
			value = k.Name
		case k.Positional:
			if sub, rest := at.Find([]string{word}); len(rest) == 0 {
				at, table = sub, cmdline.TableOf(sub.Flags)
			} else {
				before = append(before, word)
			}
		}
	}
	prefix, word := "", words[last]
	if k := table.Read(word); !ended && value == "" && k.Known && k.HasValue {
		value, word = k.Name, k.Value
		prefix = cmdutil.Dashed(k.Name) + "="
	} else if value != "" && word == "=" {
		word = ""
	}
	switch {
	case value != "":
		return completeValue(at.Flags, value, prefix, word)
	case !ended && strings.HasPrefix(word, "-"):
		return completeFlag(at.Flags, word)
	}
	var b strings.Builder
	for _, sub := range at.Subcommands {
		offer(&b, sub.Name, word, sub.Summary)
	}
	if at.Words != nil {
		for _, name := range at.Words(before) {
			offer(&b, name, word, "")
		}
	}
	if strings.Contains(at.Args, "WORLD") {
		return completeWorld("", word)
	}
	if b.Len() == 0 && (strings.Contains(at.Args, "FILE") || len(before) > 0 && strings.Contains(at.Args, "DIR")) {
		return filesFollow
	}
	return b.String()
}

// completeWorld offers files and the bundled worlds.
func completeWorld(prefix, word string) string {
	var b strings.Builder
	for _, name := range worlds.Names() {
		offer(&b, prefix+name, prefix+word, "bundled world")
	}
	return filesFollow + b.String()
}

// completeFlag offers flags' names.
func completeFlag(flags []cli.Flag, word string) string {
	var b strings.Builder
	for _, f := range flags {
		_, usage := cmdutil.UsageOf(f)
		offer(&b, cmdutil.Dashed(f.Names()[0]), word, usage)
	}
	offer(&b, "--help", word, "show help for the command")
	return b.String()
}

// choices are the values of flags that take one of a few words.
var choices = map[string][]string{
	"log-format": {"text", "json"},
	"log-level":  {"debug", "info", "warn", "error"},
	"trigger":    {"every", "rising", "change"},
	"keep":       {"all", "latest"},
	"speed":      {"1", "max"},
}

// completeValue offers what may be a flag's value.
func completeValue(flags []cli.Flag, name, prefix, word string) string {
	var b strings.Builder
	for _, choice := range choices[name] {
		offer(&b, prefix+choice, prefix+word, "")
	}
	for _, f := range flags {
		if value, _ := cmdutil.UsageOf(f); slices.Contains(f.Names(), name) && (strings.Contains(value, "FILE") || value == "DIR") {
			if name == "world" {
				return completeWorld(prefix, word)
			}
			return filesFollow
		}
	}
	return b.String()
}

// offer writes a line if a word begins like it.
func offer(b *strings.Builder, text, word, about string) {
	if !strings.HasPrefix(text, word) {
		return
	}
	if about = strings.Join(strings.Fields(about), " "); about != "" {
		about = "\t" + about
	}
	b.WriteString(text + about + "\n")
}
