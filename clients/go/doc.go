// Package callboard is the Go client library for Callboard. Six calls are enough for most robot
// programs: [Client.Velocity], [Client.Stop], [Client.Read], [Client.WaitUntil], [Client.Watch] and
// [Client.Sleep]. [Main] runs such a program.
//
//	err := client.Velocity(ctx, "r0", callboard.Velocity{Forward: 0.3})
//	…
//	_, err = client.WaitUntil(ctx, callboard.Wait{Condition: "laser.front < 0.5", Robot: "r0"})
//	…
//	err = client.Stop(ctx, "r0")
//
// A subscription delivers each match of a condition once, in order, also across a restart:
//
//	client, err := callboard.Dial(ctx, callboard.Config{Brokers: []string{"ws://127.0.0.1:8800/ws"}})
//	…
//	defer client.Close()
//	_, err = client.Subscribe(ctx, callboard.Subscription{ID: "near", Condition: "laser.min < 0.35", Trigger: "rising"})
//	…
//	for event := range client.Events() {
//		switch e := event.(type) {
//		case *callboard.Notification:
//			if scan, ok := e.Laser(); ok {
//				fmt.Println(e.Robot, e.Time, scan.Min, scan.Bearing)
//			}
//		case *callboard.Gap:
//			fmt.Println("lost:", e.Why)
//		}
//	}
//
// When a connection is lost, the client fails over to another broker: one from
// Config.Brokers, one advertised by the brokers, or one found by discovery
// (Config.Heard). Call Move to switch brokers explicitly, or set Config.Choose
// to select a better one automatically. Both open the new connection before
// closing the current one:
//
//	err = client.Move(ctx, "ws://10.0.0.2:8800/ws")
//
// The library handles the handshake, acknowledgements and heartbeats, and
// resumes the session after reconnecting. It checks every sequence number:
// notifications from each source arrive once and in order, and a Gap reports
// any that were lost. See DESIGN.md for the design.
package callboard
