using System.CommandLine;
using HAPostgres.Cli;
using HAPostgres.Runtime;
using HAPostgres.Runtime.Commands;

RootCommand root = CommandLine.Build(compiled: null);
root.Subcommands.Add(BuildCommandLine.Build());
root.Subcommands.Add(StatusServiceCommand.Collector());
root.Subcommands.Add(StatusServiceCommand.Server());
return await DeployProgram.RunAsync(root, args);
