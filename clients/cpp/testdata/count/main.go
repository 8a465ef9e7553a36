// Count is the Go side of BenchmarkCppNotifications: count COUNT envelope|reading.
package main

import (
	"context"
	"log"
	"os"
	"strconv"

	callboard "callboard/clients/go"
)

func main() {
	remaining, err := strconv.Atoi(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	client, err := callboard.Dial(context.Background(), callboard.Config{Brokers: []string{os.Getenv("CALLBOARD_URL")}})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	for event := range client.Events() {
		notification, ok := event.(*callboard.Notification)
		if !ok {
			continue
		}
		if notification.Robot != "r0" {
			log.Fatal("wrong robot")
		}
		if os.Args[2] == "reading" {
			if scan, ok := notification.Laser(); !ok || scan.Min != 0.5 {
				log.Fatal("wrong reading")
			}
		}
		remaining--
		if remaining == 0 {
			return
		}
	}
	log.Fatal("the client has ended")
}
