/**
 * The completion scripts of clusterctl, etcdctl and etcdutl. They decide nothing themselves: they pass the words typed so far to the program's
 * `__complete`, whose answer is described in completions.ts.
 */

/** PROGRAM stands for the name of the program. */
const bash = `# Completion of PROGRAM for bash: eval "$(PROGRAM completion bash)" in ~/.bashrc,
# or this text as a file called PROGRAM in ~/.local/share/bash-completion/completions.
_PROGRAM() {
  local rest=\${COMP_LINE:0:COMP_POINT} typed=() count=0 word i
  # bash cuts words at = and : too; a blank in the line is what really ends one.
  for ((i = 0; i < COMP_CWORD; i++)); do
    word=\${COMP_WORDS[i]}
    if [[ $count -gt 0 && $rest != [[:space:]]* ]]; then
      typed[count - 1]+=$word
    else
      typed[count++]=$word
    fi
    rest=\${rest#"\${rest%%[![:space:]]*}"}
    rest=\${rest#"$word"}
  done
  local current=\${rest#"\${rest%%[![:space:]]*}"}
  if [[ $rest != [[:space:]]* && $count -gt 1 ]]; then
    current=\${typed[--count]}$current
    unset "typed[count]"
  fi
  typed=("\${typed[@]//[\\\\\\"\\']/}")
  current=\${current//[\\\\\\"\\']/}

  local lines=() line directive=
  while IFS= read -r line; do
    [[ $line == :* ]] && directive=\${line#:} || lines+=("\${line%%$'\\t'*}")
  done < <("\${typed[0]/#\\~/$HOME}" __complete "\${typed[@]:1}" "$current" 2>/dev/null)
  case $directive in
    0) compopt -o default 2>/dev/null ;;
    6) compopt -o nospace 2>/dev/null ;;
    16) compopt -o dirnames 2>/dev/null ;;
  esac

  # The answers lack a flag's "--name=". What bash has cut off already must not come again.
  local flag= cut=
  [[ $current == -*=* ]] && flag=\${current%%=*}=
  [[ $current == *=* && $COMP_WORDBREAKS == *=* ]] && cut=\${current%=*}=
  COMPREPLY=()
  for line in "\${lines[@]}"; do
    line=$flag$line
    [[ $line == "$current"* ]] || continue
    line=\${line#"$cut"}
    [[ $line == *[!A-Za-z0-9_./,:=@%+-]* ]] && printf -v line %q "$line"
    COMPREPLY+=("$line")
  done
}
# The bash 3.2 of macOS has no compopt, so it offers files whenever nothing else fits.
if type compopt &>/dev/null; then complete -F _PROGRAM PROGRAM; else complete -o default -F _PROGRAM PROGRAM; fi
`;

const zsh = `#compdef PROGRAM
# Completion of PROGRAM for zsh: source <(PROGRAM completion zsh) in ~/.zshrc, after compinit,
# or this text as a file called _PROGRAM in a folder of $fpath.
_PROGRAM() {
  local -a lines names shown space
  local line directive
  lines=("\${(@f)$("\${(Q)words[1]/#\\~/$HOME}" __complete "\${(@Q)words[2,CURRENT-1]}" "\${(Q)PREFIX}" 2>/dev/null)}")
  directive=\${lines[-1]#:}
  for line in "\${(@)lines[1,-2]}"; do
    names+=("\${line%%$'\\t'*}")
    shown+=("\${line/$'\\t'/  -- }")
  done
  compset -P 1 '-*='
  [[ $directive == 6 ]] && space=(-S '')
  (( $#names )) && compadd -l "$space[@]" -d shown -a names
  case $directive in
    0) (( $#names )) || _files ;;
    16) _files -/ ;;
  esac
}
if [[ $funcstack[1] == _PROGRAM ]]; then
  _PROGRAM "$@"
else
  compdef _PROGRAM PROGRAM
fi
`;

const fish = `# Completion of PROGRAM for fish: PROGRAM completion fish | source in config.fish,
# or this text as ~/.config/fish/completions/PROGRAM.fish.
function __PROGRAM_complete
    set -l typed (commandline -opc)
    set -l current (commandline -ct)
    set -l lines ($typed[1] __complete $typed[2..-1] "$current" 2>/dev/null)
    set -l prefix (string match -r -- '^-[^=]*=' "$current")
    set -l path (string replace -r -- '^-[^=]*=' '' "$current")
    for line in $lines[1..-2]
        echo "$prefix$line"
    end
    switch "$lines[-1]"
        case ':0'
            test (count $lines) -gt 1; or for one in (__fish_complete_path "$path")
                echo "$prefix$one"
            end
        case ':16'
            for one in (__fish_complete_directories "$path" '')
                echo "$prefix$one"
            end
    end
end
complete -c PROGRAM -f -a '(__PROGRAM_complete)'
`;

const powershell = `# Completion of PROGRAM for PowerShell: PROGRAM completion powershell | Out-String | Invoke-Expression in $PROFILE.
Register-ArgumentCompleter -Native -CommandName PROGRAM -ScriptBlock {
    param($wordToComplete, $commandAst, $cursorPosition)
    $typed = @($commandAst.CommandElements | ForEach-Object { "$_" } | Select-Object -Skip 1)
    if ($wordToComplete -eq '') { $typed += '""' }
    $answers = @(PROGRAM __complete @typed 2>$null)
    $answers | Select-Object -SkipLast 1 | ForEach-Object {
        $name, $summary = $_ -split "\`t", 2
        if ($name -like "$wordToComplete*") {
            $shown = if ($summary) { $summary } else { $name }
            [System.Management.Automation.CompletionResult]::new($name, $name, 'ParameterValue', $shown)
        }
    }
}
`;

const scripts: Readonly<Record<string, string>> = { bash, zsh, fish, powershell };

/** Returns the script that makes a shell complete the words of a program. */
export function completionScript(shell: string, program: string): string {
  return (scripts[shell] ?? '').replaceAll('PROGRAM', program);
}
